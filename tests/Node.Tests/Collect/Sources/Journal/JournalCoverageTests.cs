using Weir.Node.Collect.Sources.Journal;
using Weir.Protocol.Batches;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Journal;

public sealed class JournalCoverageTests
{
    private static readonly SourceKey Key = new("journal coverage", "t");

    /// <summary>Each file has an entry at each time. Permissions change at random, and every step is a restart.
    /// </summary>
    [Fact]
    public void Each_entry_is_read_once_whenever_its_file_is_denied() => Fuzz.Run(200, random =>
    {
        const int End = 20;
        string[] files = ["a", "b", "c", "d"];
        var read = files.ToDictionary(file => file, _ => new List<long>());
        var coverage = new JournalCoverage(0);
        for (var cursor = 0; cursor < End; cursor++)
        {
            var readable = Array.FindAll(files, _ => cursor == End - 1 || random.Next(2) == 0);
            while (coverage.BeginCatchUp(readable, cursor).Length > 0)
            {
                coverage = Restart(coverage);
                var late = coverage.BeginCatchUp(files, cursor);
                for (var time = coverage.GetReadTo(late[0]) + 1; time <= cursor; time++)
                    foreach (var file in late) read[file].Add(time);
                Assert.Empty(late.Except(readable));
                coverage.EndCatchUp(late, cursor);
            }

            coverage.Follow(readable, cursor);
            foreach (var file in readable) read[file].Add(cursor + 1);
            coverage = Restart(coverage);
        }

        Assert.All(read.Values, times => Assert.Equal(Enumerable.Range(1, End).Select(time => (long)time), times));
    });

    [Theory]
    [InlineData(11, "other", 10L)]
    [InlineData(11, "denied", null)]
    [InlineData(9, "other", null)]
    public void A_denied_file_that_is_removed_with_skipped_entries_is_a_gap(long written, string readable, long? from)
    {
        var coverage = new JournalCoverage(10);
        coverage.TrackDenied(new Dictionary<string, long> { ["denied"] = written }, []);

        Assert.Equal(from, Restart(coverage).TrackDenied(new Dictionary<string, long>(), [readable]));
    }

    [Theory]
    [InlineData("1 a,b d,e c:7", true)]
    [InlineData("1  ", true)]
    [InlineData("", false)]
    [InlineData("2 a d c:7", false)]
    [InlineData("1 a d c", false)]
    [InlineData("1 a d c:x", false)]
    public void The_record_is_stored_as_documented(string text, bool isValid) =>
        Assert.Equal(isValid ? text : null, JournalCoverage.Parse(new(Key, 5, text))?.ToRecord(Key).Context);

    private static JournalCoverage Restart(JournalCoverage coverage) => JournalCoverage.Parse(coverage.ToRecord(Key))!;
}
