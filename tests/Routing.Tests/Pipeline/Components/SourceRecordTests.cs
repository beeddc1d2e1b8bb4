using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Routing.Tests.Pipeline.Components;

public sealed class SourceRecordTests
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly MemoryPositions _positions = new();
    private readonly ManualTime _time = new(Noon);

    [Fact]
    [Provokes("source.gap")]
    public void Gaps_are_one_note_with_their_time_range_for_an_hour_across_restarts()
    {
        CreateGaps().Add("first", Noon.AddHours(-2), Noon.AddHours(-1));
        _time.Advance(TimeSpan.FromMinutes(30));
        CreateGaps().Add("a b", Noon.AddHours(-1), Noon);
        _time.Advance(TimeSpan.FromMinutes(59));

        var note = Assert.Single(CreateGaps().FindFaults());

        Assert.Equal(("source.gap", FaultLevel.Note, "a b", 1), (note.Code, note.Level, note.Subject, note.More));
        Assert.Equal(("2026-03-01T10:00:00Z", "2026-03-01T12:00:00Z"), (note["from"], note["to"]));
        Assert.Empty(_positions.List("s"));
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(CreateGaps().FindFaults());
    }

    [Fact]
    public void The_limit_on_missing_sources_rises_to_the_most_that_were_ever_followed()
    {
        var limit = new PositionLimit("s", _positions);
        limit.NoteFollowed(500);
        Assert.Equal((0, 1), (limit.CountExcess(20_000), limit.CountExcess(20_001)));

        limit.NoteFollowed(30_000);
        limit.NoteFollowed(0);

        Assert.Equal(1, new PositionLimit("s", _positions).CountExcess(30_001));
        Assert.Equal(10_001, new PositionLimit("other", _positions).CountExcess(30_001));
    }

    private SourceGaps CreateGaps() => new("s", _positions, _time);
}
