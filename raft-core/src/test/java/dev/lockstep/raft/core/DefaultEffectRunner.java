package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;

/** Passes every effect whose method a test driver does not override to {@link #onEffect}. */
abstract class DefaultEffectRunner implements Effect.Runner {
    /** Ignores the effect, unless a subclass records it. */
    void onEffect(Effect effect) {}

    @Override
    public void persist(Effect.Persist effect) {
        onEffect(effect);
    }

    @Override
    public void send(Effect.Send effect) {
        onEffect(effect);
    }

    @Override
    public void apply(Effect.Apply effect) {
        onEffect(effect);
    }

    @Override
    public void load(Effect.Load effect) {
        onEffect(effect);
    }

    @Override
    public void readReady(Effect.ReadReady effect) {
        onEffect(effect);
    }

    @Override
    public void statesCompared(Effect.StatesCompared effect) {
        onEffect(effect);
    }

    @Override
    public void transferAborted(Effect.TransferAborted effect) {
        onEffect(effect);
    }

    @Override
    public void readRefused(Effect.ReadRefused effect) {
        onEffect(effect);
    }

    @Override
    public void changeDone(Effect.ChangeDone effect) {
        onEffect(effect);
    }

    @Override
    public void changeRefused(Effect.ChangeRefused effect) {
        onEffect(effect);
    }

    @Override
    public void configurationChanged(Effect.ConfigurationChanged effect) {
        onEffect(effect);
    }

    @Override
    public void warned(Effect.Warned effect) {
        onEffect(effect);
    }

    @Override
    public void roleChanged(Effect.RoleChanged effect) {
        onEffect(effect);
    }

    @Override
    public void snapshots(Effect.Snapshots effect) {
        onEffect(effect);
    }

    @Override
    public void halt(Effect.Halt effect) {
        onEffect(effect);
    }
}
