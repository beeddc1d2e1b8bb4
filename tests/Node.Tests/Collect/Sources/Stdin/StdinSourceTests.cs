using System.IO.Pipelines;
using System.Text;
using Weir.Node.Collect.Sources.Stdin;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Stdin;

public sealed class StdinSourceTests
{
    private readonly CollectingReceiver _receiver = new();
    private readonly RecordingHost _host = new("loki.source.stdin.t");

    [Fact]
    public async Task Lines_come_as_they_are_and_the_end_waits_for_their_delivery()
    {
        var (pipe, asked, isOver) = (new Pipe(), 0, false);
        var source = new StdinSource(
            _host, new MemoryPositions(), () => pipe.Reader.AsStream(), () => ++asked == 2, () => isOver = true);
        await source.ApplyAsync((object)new StdinSourceOptions { ForwardTo = [_receiver] }, default);
        var running = source.RunAsync(default);

        await pipe.Writer.WriteAsync("one\r\n\ntw"u8.ToArray());
        await _receiver.LinesAsync(1);
        await pipe.Writer.WriteAsync((byte[])[.. "o\nb"u8, 0xff]);
        await pipe.Writer.CompleteAsync();
        await running.WaitAsync(Signals.Patience);

        Assert.Equal(["one", "two", "b\ufffd"], _receiver.Lines);
        Assert.All(_receiver.Entries, entry => Assert.Equal("{job=\"stdin\"}", entry.Stream));
        Assert.Equal((2, true), (asked, isOver));
    }

    [Theory]
    [InlineData("utf-8", true)]
    [InlineData("utf-16le", true)]
    [InlineData("utf-8", false)]
    [InlineData("utf-32", true)]
    [InlineData("utf-16be", true)]
    public async Task Lines_come_as_UTF_8_without_a_byte_order_mark(string name, bool isMarked)
    {
        var (pipe, encoding) = (new Pipe(), Encoding.GetEncoding(name));
        var source = new StdinSource(_host, new MemoryPositions(), () => pipe.Reader.AsStream(), () => true, () => { });
        await source.ApplyAsync((object)new StdinSourceOptions { ForwardTo = [_receiver] }, default);
        var running = source.RunAsync(default);

        foreach (var one in encoding.GetBytes((isMarked ? "\ufeff" : "") + "Gr\u00fc\u00dfe\r\n\u4e0a\n"))
            await pipe.Writer.WriteAsync(new[] { one });
        await _receiver.LinesAsync(2);
        await pipe.Writer.CompleteAsync();
        await running.WaitAsync(Signals.Patience);

        Assert.Equal(["Gr\u00fc\u00dfe", "\u4e0a"], _receiver.Lines, StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_held_line_times_out_while_the_input_stays_open()
    {
        var pipe = new Pipe();
        await using var process = new ProcessComponent(_host, new(File.ReadAllBytes, _ => null));
        var join = new MultilineOptions { FirstLine = "^E", WaitMax = TimeSpan.FromMilliseconds(1) };
        await process.ApplyAsync(new ProcessOptions { ForwardTo = [_receiver], Stages = [join] }, default);
        var source = new StdinSource(_host, new MemoryPositions(), () => pipe.Reader.AsStream(), () => true, () => { });
        await source.ApplyAsync((object)new StdinSourceOptions { ForwardTo = [process] }, default);
        var running = source.RunAsync(default);

        await pipe.Writer.WriteAsync("E one\n at 1\n"u8.ToArray());

        Assert.Equal(["E one\n at 1"], await _receiver.LinesAsync(1));
        await pipe.Writer.CompleteAsync();
        await running.WaitAsync(Signals.Patience);
    }

    [Fact]
    public async Task A_line_without_an_end_is_cut_and_loses_nothing()
    {
        var text = new string('x', 600_000);
        var source = new StdinSource(
            _host, new MemoryPositions(), () => new MemoryStream(Encoding.UTF8.GetBytes(text)), () => true, () => { });
        var options = new StdinSourceOptions
        {
            ForwardTo = [_receiver], Labels = new Dictionary<string, string> { ["app"] = "a" },
        };
        await source.ApplyAsync((object)options, default);

        await source.RunAsync(default).WaitAsync(Signals.Patience);

        Assert.Equal(text, string.Concat(_receiver.Lines));
        Assert.Equal("{app=\"a\"}", _receiver.Entries[0].Stream);
    }
}
