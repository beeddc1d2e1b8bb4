using static Weir.Node.Tests.Collect.Sources.FileLog.FileLogRig;

namespace Weir.Node.Tests.Collect.Sources.FileLog;

/// <summary>Lines that became records, became lines again, and are kept by a stage.</summary>
public sealed class HeldBehindRecordsTests
{
    private const string Behind = """
        otelcol.processor.filter 'f' {
          logs { log_record = [`body == 'noise'`] }
          output { logs = [otelcol.exporter.loki.l.input] }
        }
        otelcol.exporter.loki 'l' { forward_to = [loki.process.p.receiver] }
        loki.process 'p' {
          stage.multiline { firstline = 'begin'; max_wait_time = '1h' }
          forward_to = [OUT]
        }
        """;

    private const string OfLoki = """
        loki.source.file 's' { targets = [{ __path__ = 'DIR/a.log' }]; forward_to = [otelcol.receiver.loki.r.receiver] }
        otelcol.receiver.loki 'r' { output { logs = [otelcol.processor.filter.f.input] } }

        """;

    [Theory]
    [InlineData(false, "")]
    [InlineData(false, "noise\n")]
    [InlineData(false, "\n")]
    [InlineData(true, "")]
    [Trait("Kind", "Slow")]
    public async Task A_kill_loses_none(bool isOfLoki, string later)
    {
        await using var rig = new FileLogRig();
        rig.Write("a.log", "first\n");
        await StartAsync();
        await rig.UntilDurableAsync("a.log", 6);
        rig.Write("a.log", "begin 1\n");
        await rig.UntilReadAsync(14);
        rig.Write("a.log", later);
        await rig.UntilReadAsync(14 + later.Length);

        await rig.KillAsync();
        rig.Write("a.log", "begin 2\nbegin 3\n");
        await StartAsync();

        Assert.Contains("begin 1", (await rig.Graph.Receiver.LinesAsync(1))[0], StringComparison.Ordinal);

        Task StartAsync() => isOfLoki
            ? rig.StartAsync("include = ['DIR/none']", more: OfLoki + Behind)
            : rig.StartAsync(Plain, "otelcol.processor.filter.f.input", Behind);
    }
}
