using Weir.Node.Collect.ContainerLogs;
using Weir.Protocol.Batches;
using static Weir.Node.Tests.Collect.Docker.LogText;
using static Weir.Node.Tests.Collect.Docker.SourceTrial;

namespace Weir.Node.Tests.Collect.Docker;

/// <summary>A source tells the engine's timestamps from times in the text, and pieces from lines.</summary>
public sealed class LogOriginTests
{
    private const long Future = 4_102_444_800_000_000_000;

    [Theory]
    [InlineData("2100-01-01T00:00:00.000000000Z", "2023-11-14T22:14:00Z")] // in an earlier run, and still to come
    [InlineData("2023-11-15T22:13:20.000000000Z", "2023-11-14T22:13:00Z")] // in the latest run, and past by now
    public async Task A_later_time_in_a_terminals_line_neither_splits_it_nor_hides_what_follows(
        string time, string started)
    {
        await using var trial = await SourceTrial.CreateAsync();
        LogMessage[] log = [Out(1, $"valid until {time} or so"), Out(2, "next")];
        trial.Engine.Put("web", tty: true)["StartedAt"] = started;
        trial.Engine.AnswerLog("web", SendsRaw(log[..1]));
        trial.Engine.AnswerLog("web", SendsRaw(log));

        await trial.StartAsync(Target("web"));

        Assert.Equal([$"valid until {time} or so", "next"], await trial.Receiver.LinesAsync(2));
    }

    [Fact]
    public async Task A_terminals_last_words_are_parted_from_the_run_that_the_engine_names()
    {
        await using var trial = await SourceTrial.CreateAsync();
        trial.Engine.Put("web", tty: true)["StartedAt"] = "2023-11-14T22:13:21Z";
        trial.Engine.AnswerLog("web", SendsRaw(Piece(1, "bye"), Out(2_000_000_000, "hello")));

        await trial.StartAsync(Target("web"));

        Assert.Equal(["bye", "hello"], await trial.Receiver.LinesAsync(2));
    }

    [Theory]
    [InlineData(Start + 1, "new")]
    [InlineData(Future, "old new")]
    public async Task A_stored_time_from_the_text_of_a_line_hides_nothing(long last, string expected)
    {
        await using var trial = await SourceTrial.CreateAsync();
        var stored = new ContainerPlace(last, new StreamPlace(last, 2, Future), default, 0);
        trial.Positions.Put(stored.ToPosition(new SourceKey(trial.Host.Id, "web")));
        trial.Engine.Put("web", tty: true);
        for (var i = 0; i < 2; i++) trial.Engine.AnswerLog("web", SendsRaw(Out(1, "old"), Out(2, "new")));

        await trial.StartAsync(Target("web"));

        Assert.Equal(expected.Split(' '), await trial.Receiver.LinesAsync(expected.Split(' ').Length));
    }

    [Fact]
    public async Task The_pieces_of_an_engine_that_calls_itself_Podman_are_joined()
    {
        await using var trial = await SourceTrial.CreateAsync();
        var full = new string('x', 8192);
        trial.Engine.IsPodman = true;
        trial.Engine.Put("web");
        trial.Engine.AnswerLog(
            "web", Sends(staysOpen: true, Piece(1, "a"), Piece(2, full), Err(3, "between"), Out(4, "z")));

        await trial.StartAsync(Target("web"));

        Assert.Equal(["between", $"a{full}z"], await trial.Receiver.LinesAsync(2));
    }

    private static FakeEngine.LogScript SendsRaw(params LogMessage[] log) => async (query, answer, closed) =>
        await answer.Body.WriteAsync(
            log.Where(message => message.Timestamp >= SinceOf(query)).SelectMany(message => message.Raw()).ToArray(),
            closed);
}
