package dev.lockstep.raft.testkit.core;

import dev.lockstep.raft.core.event.Effect;

/** Ignores every effect, so that a driver of a core overrides only those that it needs. */
public abstract class IgnoringRunner implements Effect.Runner {
    @Override
    public void persist(Effect.Persist effect) {}

    @Override
    public void send(Effect.Send effect) {}

    @Override
    public void apply(Effect.Apply effect) {}

    @Override
    public void load(Effect.Load effect) {}

    @Override
    public void readReady(Effect.ReadReady effect) {}

    @Override
    public void readRefused(Effect.ReadRefused effect) {}

    @Override
    public void transferAborted(Effect.TransferAborted effect) {}

    @Override
    public void changeDone(Effect.ChangeDone effect) {}

    @Override
    public void changeRefused(Effect.ChangeRefused effect) {}

    @Override
    public void configurationChanged(Effect.ConfigurationChanged effect) {}

    @Override
    public void warned(Effect.Warned effect) {}

    @Override
    public void statesCompared(Effect.StatesCompared effect) {}

    @Override
    public void roleChanged(Effect.RoleChanged effect) {}

    @Override
    public void snapshots(Effect.Snapshots effect) {}

    @Override
    public void halt(Effect.Halt effect) {}
}
