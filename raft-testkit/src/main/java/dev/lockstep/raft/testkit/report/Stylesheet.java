package dev.lockstep.raft.testkit.report;

/** Holds the report's CSS. A series sets {@code --color}, which shapes, lines and bars share. */
final class Stylesheet {
    static final String CSS =
            """
            :root { color-scheme: light dark; --page: #f5f6f8; --card: #fff; --text: #1c2430;
              --muted: #5b6675; --rule: #e3e7ec; }
            @media (prefers-color-scheme: dark) {
              :root { --page: #11151b; --card: #1a2029; --text: #e4e8ee; --muted: #9ba6b5; --rule: #2d3643; }
            }
            body { max-width: 1120px; margin: 28px auto; padding: 0 16px; background: var(--page);
              color: var(--text); font: 14px/1.45 system-ui, sans-serif; }
            h1 { font-size: 22px; margin: 0; }
            h2 { font-size: 16px; margin: 22px 0 8px; }
            h1, dd, pre, code { overflow-wrap: anywhere; }
            dl { display: flex; flex-wrap: wrap; gap: 2px 22px; }
            dl div { display: flex; gap: 8px; align-items: baseline; }
            dd { margin: 0; max-height: 6em; overflow-y: auto; }
            dd, pre, code { font: 12px/1.5 ui-monospace, monospace; white-space: pre-wrap; }
            dt, th, .note, .totals { color: var(--muted); font-size: 12px; font-weight: 400; }
            pre { background: var(--page); padding: 10px; border-radius: 6px; max-height: 20em; overflow: auto; }
            .card { background: var(--card); border: 1px solid var(--rule); border-radius: 8px;
              padding: 10px 14px; overflow-x: auto; }
            .totals { display: grid; grid-template-columns: repeat(auto-fit, minmax(145px, 1fr)); gap: 10px; }
            .totals b { display: block; font-size: 19px; color: var(--text); }
            .check { padding: 3px 0; }
            .check b { margin: 0 6px; }
            .badge { color: #fff; border-radius: 5px; padding: .2em .6em; font-size: .75em; font-weight: 700;
              vertical-align: .1em; }
            .PASSED { background: #1a7f4b; }
            .UNDECIDED { background: #9a6700; }
            .FAILED { background: #c62f3b; }
            table { width: 100%; min-width: 760px; border-collapse: collapse; font-size: 13px; }
            th, td { padding: 3px 8px; text-align: left; border-bottom: 1px solid var(--rule); }
            .number { text-align: right; white-space: nowrap; font-variant-numeric: tabular-nums; }
            .bars { width: 36%; }
            .bar { height: 10px; min-width: 2px; border-radius: 2px; background: var(--color); }
            .bar.unknown { background: linear-gradient(to right, var(--color), #e9a82333); }
            .bar.failed, .max { --color: #a9b3c1; }
            .timeline code { display: block; min-width: 12em; }
            .culprit { background: #dc4b5722; }
            .culprit .bar, .failed { --color: #dc4b57; }
            .ok, .median { --color: #3f83d6; }
            .unknown { --color: #e9a823; }
            .p99 { --color: #dd7330; }
            .leader { --color: #22997f; }
            .fault { --color: #8961d1; }
            .shade { --color: #8961d12b; }
            summary { cursor: pointer; padding: 8px 0; font-size: 13px; }
            .zoom { display: flex; flex-wrap: wrap; gap: 0 18px; align-items: baseline; }
            .zoom [open] { width: 100%; }
            svg { display: block; min-width: 860px; font-size: 11px; }
            svg * { fill: var(--color, var(--muted)); }
            .heading { fill: var(--text); font-size: 12px; font-weight: 600; }
            .mid { text-anchor: middle; }
            .end { text-anchor: end; }
            .grid { stroke: var(--rule); }
            .line { fill: none; stroke: var(--color); stroke-width: 1.4; stroke-linejoin: round;
              stroke-linecap: round; }
            """;

    private Stylesheet() {}
}
