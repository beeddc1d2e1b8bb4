using System.Text.Json.Nodes;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Support;
using static Weir.Node.Tests.Collect.Sources.Journal.JournalReading;

namespace Weir.Node.Tests.Collect.Sources.Journal;

/// <summary>Long lines of containers, which Docker and Podman store as several entries.</summary>
public sealed class PartialLineTests
{
    private const string Partial = "CONTAINER_PARTIAL_MESSAGE=true";

    private readonly FakeFiles _files = new();
    private readonly CollectingReceiver _receiver = new();
    private readonly ManualTime _time = new(DateTimeOffset.UnixEpoch.AddMicroseconds(FakeFiles.Base));
    private MemoryPositions _positions = new();

    [Fact]
    public void Parts_are_joined_for_each_container_and_stream_with_the_time_of_the_first()
    {
        Add(1, "a1", "web", Partial, "PRIORITY=6");
        Add(2, "b1", "db", Partial, "PRIORITY=6");
        Add(3, "error", "web", "PRIORITY=3");
        _files.Add(4, "MESSAGE=of the host", "PRIORITY=6");
        Add(5, "a2", "web", Partial, "PRIORITY=6");
        Add(6, "b2", "db", "PRIORITY=6");
        Add(7, "a3", "web", "PRIORITY=6");
        Add(8, "whole", "web", "PRIORITY=6");

        Assert.Equal(["3000 error", "4000 of the host", "2000 b1b2", "1000 a1a2a3", "8000 whole"], Read());
    }

    [Theory]
    [InlineData("CONTAINER_PARTIAL_ID=1", "CONTAINER_PARTIAL_ID=2", 2)] // Docker's last part was dropped
    [InlineData("CONTAINER_PARTIAL_ID=1", "X=", 2)]
    [InlineData("_PID=7", "_PID=8", 2)] // Podman has restarted the container
    [InlineData("_PID=7", "_PID=7", 20_000_000)]
    public void A_line_without_its_last_part_is_not_joined_with_the_next(string first, string second, long at)
    {
        Add(1, "cut", "web", Partial, first);
        Add(at, "next", "web", second);

        Assert.Equal(["1000 cut", $"{at * 1000} next"], Read());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_character_may_span_two_parts(bool asJson)
    {
        var container = "CONTAINER_ID_FULL=web"u8.ToArray();
        _files.AddBytes(1, [.. "MESSAGE=caf"u8, 0xc3], container, "CONTAINER_PARTIAL_MESSAGE=true"u8.ToArray());
        _files.AddBytes(2, [.. "MESSAGE="u8, 0xa9], container);

        var line = Assert.Single(Read(asJson)).Split(' ', 2)[1];

        Assert.Equal("caf\u00e9", asJson ? JsonNode.Parse(line)!["MESSAGE"]!.ToString() : line);
    }

    [Fact]
    public void A_line_without_an_end_is_delivered_in_pieces_and_loses_nothing()
    {
        const int parts = 100, partBytes = 16 * 1024;
        for (var i = 1; i <= parts; i++) Add(i, new string('x', partBytes), "web", i < parts ? Partial : "X=");

        var lengths = Read().ConvertAll(line => line.Split(' ')[1].Length);

        Assert.Equal((parts * partBytes, JournalLines.LineBytesMax), (lengths.Sum(), lengths.Max()));
    }

    [Fact]
    public void The_oldest_of_too_many_unfinished_lines_is_delivered()
    {
        for (var i = 0; i <= PartialLines.LinesMax + 1; i++) Add(i, $"{i}", $"web-{i}", Partial);

        Assert.Equal(["0 0"], Read());
    }

    [Fact]
    public async Task The_last_part_of_a_quiet_journal_is_delivered_after_a_while()
    {
        Add(1, "no end", "web", Partial);
        await using var running = await StartAsync();

        await Signals.PollAsync("the line", () =>
        {
            _time.Advance(PartialLines.WaitMax);
            _files.Wake();
            return _receiver.Lines is ["no end"];
        });
    }

    [Theory]
    [InlineData(false, false, "before|a1a2")]
    [InlineData(true, false, "before|between|a1|a2")]
    [InlineData(true, true, "before|between|between|a1a2")]
    public async Task A_restart_between_the_parts_loses_nothing(bool hasLineBetween, bool isKilled, string expected)
    {
        _files.Add(1, "MESSAGE=before");
        Add(2, "a1", "web", Partial);
        if (hasLineBetween) _files.Add(3, "MESSAGE=between");
        var running = await StartAsync();
        await Signals.PollAsync("the position", () => _positions.List("j").Count > 0);
        var durable = _positions.List("j")[0];
        var sent = _receiver.Lines;
        await running.DisposeAsync();
        var stopLines = _receiver.Lines.Count - sent.Count;
        if (isKilled)
        {
            _positions = new MemoryPositions();
            _positions.Put(durable);
        }

        Add(4, "a2", "web");
        await using var again = await StartAsync();

        await _receiver.UntilAsync("the end", entries => entries[^1].Line.EndsWith("a2", StringComparison.Ordinal));
        var lines = isKilled ? sent.Concat(_receiver.Lines.Skip(sent.Count + stopLines)) : _receiver.Lines;
        Assert.Equal(expected, string.Join('|', lines));
    }

    private void Add(long microseconds, string message, string container, params string[] fields) =>
        _files.Add(microseconds, [$"MESSAGE={message}", $"CONTAINER_ID_FULL={container}", .. fields]);

    private List<string> Read(bool asJson = false)
    {
        using var lines = new JournalLines(_files.Open(), "");
        return ReadAll(lines, asJson);
    }

    private Task<RunningComponent> StartAsync() => RunningComponent.StartAsync(
        new JournalSource(new RecordingHost("j", _time), _positions, _ => _files.Open()),
        new JournalSourceOptions { ForwardTo = [_receiver] });
}
