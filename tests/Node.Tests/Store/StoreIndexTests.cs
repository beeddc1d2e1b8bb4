using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text.Json;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Spool;
using Weir.Node.Store;
using Weir.Node.Store.Indexing;
using Weir.Node.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Tests.Store;

/// <summary>The index only saves work: every answer is that of reading all pushes line by line.</summary>
[Trait("Kind", "Slow")]
public sealed class StoreIndexTests : IDisposable
{
    private const int Pushes = 12;
    private const int LinesEach = 400;
    private const long End = Pushes * LinesEach + 300;

    private static readonly string[] Words = ["error", "WARN", "info", "Time_out", "größe", "10.0.0.1", "a-b", "—x"];
    private static readonly string[] Gaps = [" ", " ", "", "/", "=", "\"", "é"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-index-");
    private readonly LabelSets _labels = new();
    private readonly List<byte[]> _bodies = [];
    private readonly List<string> _lines = [];
    private LogStore _store;

    public StoreIndexTests() => _store = new LogStore(StorePath, _labels);

    private string StorePath => Path.Combine(_folder.FullName, "store.db");

    public void Dispose()
    {
        _store.Dispose();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Random_filters_find_and_count_what_plain_reading_does(int seed)
    {
        var random = new Random(seed);
        Fill(random);
        var found = 0;

        for (var i = 0; i < 100; i++)
        {
            var (from, to) = random.Next(2) == 0 ? (0, End) : (random.Next(2000), 2000 + random.NextInt64(End));
            found += Compare(FilterOf(random), from, to, random.Next(2) == 0) > 0 ? 1 : 0;
        }

        Assert.InRange(found, 40, 99);
    }

    [Theory]
    [InlineData("""sum by (detected_level) (count_over_time({app=~".+"} | drop __error__ [2000ns]))""")]
    [InlineData("""sum by (app) (bytes_over_time({app!="a0"} | detected_level="error" [1s]))""")]
    [InlineData("""sum by (id) (count_over_time({app="a1"} | id=~"a.*" [1s]))""")]
    public void Counts_from_summaries_are_those_of_the_lines(string query)
    {
        Fill(new Random(3));
        var (reader, groups) = (new StoreReader(_store, _labels), 0);
        string Evaluate(bool mayGroup) => string.Join('\n', new MetricEvaluation((entries, found) => reader.Read(
            "t", entries with { DetectsLevel = true, CountsAlike = mayGroup ? entries.CountsAlike : null }, entry =>
            {
                groups += entry.Group is null ? 0 : 1;
                found(entry);
            }, default)).Evaluate(LogQlParser.Parse(query), [2000, 4000, 6000])
            .Select(series => $"{StoreSeries.KeyOf(series.Labels)} {string.Join(' ', series.Values)}").Order());

        var plain = Evaluate(mayGroup: false);

        Assert.NotEmpty(plain);
        Assert.Equal(plain, Evaluate(mayGroup: true));
        Assert.Equal(!query.Contains("id=~"), groups > 0);
    }

    [Fact]
    public void A_rare_word_is_found_without_reading_the_other_pushes()
    {
        Fill(new Random(4));
        var word = _lines[5 * LinesEach].Split(' ')[0];
        var (all, some) = (0, 0);
        foreach (var push in _store.List("t", _store.Streams("t"), 0, End))
        {
            var summary = _store.Index.Find(push)!;
            Assert.InRange(summary.Write(0).Length, 1, push.Bytes * 0.14);
            all++;
            if (RequiredTexts.Of(LogFilter.Parse(word), []).MayBeIn(summary)) some++;
        }

        Assert.Equal(Pushes, all);
        Assert.InRange(some, 1, 3);
        Assert.Equal(1, Compare(word, 0, End, isForward: false));
    }

    [Theory]
    [InlineData("removed")]
    [InlineData("overwritten")]
    [InlineData("UPDATE summaries SET summary = zeroblob(length(summary))")]
    [InlineData("UPDATE summaries SET summary = (SELECT summary FROM summaries WHERE push = 1)")]
    public void An_index_that_is_missing_or_damaged_costs_no_line_and_is_made_again(string damage)
    {
        Fill(new Random(5));
        var (index, word) = ($"{StorePath}-index", _lines[7 * LinesEach].Split(' ')[0]);
        _store.Dispose();
        var whole = ReadIndex(index);
        if (damage == "removed") File.Delete(index);
        else if (damage == "overwritten") File.WriteAllText(index, new string('x', 10_000));
        else
        {
            using var database = SqliteDatabase.Open(index);
            database.Execute(damage);
        }

        _store = new LogStore(StorePath, _labels);

        Assert.Equal(1, Compare(word, 0, End, isForward: false));
        Assert.Equal(whole, ReadIndex(index));
    }

    [Fact]
    public void A_summary_with_the_levels_of_an_older_rule_hides_no_line()
    {
        Fill(new Random(8));
        var pushes = _store.List("t", _store.Streams("t"), 0, End).ConvertAll(push => (push, _store.Index.Find(push)!));
        _store.Dispose();
        using (var file = new SummaryFile($"{StorePath}-index", 0))
        {
            foreach (var (push, summary) in pushes)
            {
                var seal = Crc32C.Of(MemoryMarshal.AsBytes<long>([push.Id, push.Oldest, push.Newest, push.Bytes]));
                LineGroup[] groups = [.. summary.Groups.Select(group => group with { Level = LineLevel.Info })];
                var older = (summary with { Groups = groups }).Write(seal);
                older[4] = 2; // the version of 0.4.0
                BinaryPrimitives.WriteUInt32LittleEndian(older, Crc32C.Append(seal, older.AsSpan(4)));
                file.Write(push.Id, older);
            }
        }

        _store = new LogStore(StorePath, _labels);

        Assert.Equal(20, Compare("level=error", 0, End, isForward: false));
    }

    [Fact]
    public void A_summary_counts_an_entry_once_and_a_trace_under_a_warning_as_no_error()
    {
        var random = new Random(9);
        var values = Enumerable.Range(0, 600).Select(i => new[]
        {
            $"{i + 1}",
            (i % 3) switch
            {
                0 => $"12:00:00 {(i % 2 == 0 ? "WARN" : "ERROR")} {random.GetHexString(64)}",
                1 => "java.io.IOException: busy",
                _ => "\tat a.B.c(B.java:1)",
            },
        });
        var streams = new[] { new { stream = new { app = "a" }, values } };
        _store.Add("t", new PushDecoder(_labels).DecodeJson(JsonSerializer.SerializeToUtf8Bytes(new { streams })));

        var summary = _store.Index.Find(_store.List("t", _store.Streams("t"), 0, End)[0])!;

        Assert.Equal(
            [(LineLevel.Unknown, 400), (LineLevel.Warn, 100), (LineLevel.Error, 100)],
            summary.Groups.Select(group => (group.Level, group.Lines)).Order());
    }

    [Fact]
    public void Large_pushes_that_are_decoded_in_pairs_keep_their_order()
    {
        var random = new Random(7);
        for (var push = 1; push <= 5; push++)
        {
            string[][] values = [[$"{push}", $"{random.GetHexString(100_000)}x{push % 2}"]];
            var streams = new[] { new { stream = new { app = "a" }, values } };
            _store.Add("t", new PushDecoder(_labels).DecodeJson(JsonSerializer.SerializeToUtf8Bytes(new { streams })));
        }

        var required = RequiredTexts.Of(LogFilter.Parse("\"x1\""), []);
        var decoded = _store.Decode(_store.List("t", _store.Streams("t"), 0, End), required)
            .Select(one => (one.Push.Id, one.Request.Bytes.EndsWith("x1"u8)));

        Assert.Equal([(1L, true), (3L, true), (5L, true)], decoded.ToList());
    }

    [Fact]
    public void Summaries_go_with_their_pushes()
    {
        Fill(new Random(6));

        _store.Expire(End);

        Assert.Equal("", ReadIndex($"{StorePath}-index"));
    }

    private static string ReadIndex(string path)
    {
        using var database = SqliteDatabase.Open(path);
        return database.Text("SELECT group_concat(hex(summary)) FROM (SELECT summary FROM summaries ORDER BY push)");
    }

    /// <returns>How many lines were found.</returns>
    private int Compare(string filter, long from, long to, bool isForward)
    {
        var query = new LineQuery(LogFilter.Parse(filter), from, to);
        NearestLines indexed = new(20, isForward), plain = new(20, isForward);
        LineCounts counted = new(0, 2000, 3), plainCounts = new(0, 2000, 3);
        var (search, scan) = (new StoreSearch(_store, _labels), new PushScan(query, _labels, default));
        search.Find(query, indexed, default);
        search.Count(query, counted, default);
        for (var i = 0; i < _bodies.Count; i++)
        {
            scan.Find(_bodies[i], new LineOrigin("t", i + 1), plain);
            scan.Count(_bodies[i], plainCounts);
        }

        Assert.Equal($"{filter}\n{Describe(plain, plainCounts)}", $"{filter}\n{Describe(indexed, counted)}");
        return plain.Lines.Count();
    }

    private static string Describe(NearestLines lines, LineCounts counts) => string.Join('\n',
    [
        .. lines.Lines.Select(line => line.Text),
        .. Enum.GetValues<LineLevel>().Select(level => string.Join(' ', counts.Of(level).ToArray())),
        .. counts.Labels.Select(label => $"{label.Key} {label.Value}").Order(),
    ]);

    private string FilterOf(Random random)
    {
        var line = _lines[random.Next(_lines.Count)];
        var start = random.Next(line.Length - 8);
        var part = JsonSerializer.Serialize(line.Substring(start, random.Next(1, Math.Min(30, line.Length - start))));
        var (id, word) = (line.Split(' ')[0], Words[random.Next(Words.Length - 1)]);
        return random.Next(10) switch
        {
            0 => id.ToUpperInvariant(),
            1 => $"\"{id[2..9]}\"",
            2 => $"{word} -{Words[random.Next(4)]}",
            3 => $"id={id[..4]}",
            4 => $"app=a{random.Next(4)} level=error",
            5 => $"{{app=~\".+\"}} |= {part}",
            6 => $"\"{line.Split('"')[0].ToUpperInvariant()}\"",
            7 => id[..^1],
            8 => $"service=a{random.Next(3)}",
            _ => $"{id} {word}",
        };
    }

    /// <summary>Pushes overlap in time; every third has metadata, and one stream a level.</summary>
    private void Fill(Random random)
    {
        for (var push = 0; push < Pushes; push++)
        {
            var streams = Enumerable.Range(0, 2).Select(half => new
            {
                stream = (push + half) % 4 == 3
                    ? new Dictionary<string, string> { ["app"] = "a3", ["level"] = "error" }
                    : new Dictionary<string, string> { ["app"] = $"a{(push + half) % 4}" },
                values = Enumerable.Range(0, LinesEach / 2).Select(_ => EntryOf(random, push)).ToList(),
            });
            var decoded = new PushDecoder(_labels).DecodeJson(JsonSerializer.SerializeToUtf8Bytes(new { streams }));
            _bodies.Add(decoded.Body.ToArray());
            _store.Add("t", decoded);
        }
    }

    private object[] EntryOf(Random random, int push)
    {
        var id = random.GetHexString(16, lowercase: true);
        var words = Enumerable.Range(0, 4).Select(_ =>
            Words[random.Next(Words.Length)] + Gaps[random.Next(Gaps.Length)]);
        _lines.Add($"{id} {string.Concat(words)} {random.Next(1000)}");
        object[] entry = [$"{1 + push * LinesEach + random.Next(LinesEach + 250)}", _lines[^1]];
        return push % 3 == 0 ? [.. entry, new { id = id[..4] }] : entry;
    }
}
