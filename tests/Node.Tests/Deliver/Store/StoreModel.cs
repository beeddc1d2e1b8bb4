using System.Text;
using System.Text.Json;
using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>Generates pushes, and compares the answers of a store with a plain scan of them. The lines have late and
/// equal timestamps, metadata, escapes, and stack traces that span pushes and streams.</summary>
internal sealed class StoreModel(int seed)
{
    public const long Second = 1_000_000_000;
    public const long Start = 1_700_000_040 * Second;

    private static readonly string[] Tenants = ["t", "u"];
    private static readonly string[] Words = ["paid", "Time_out", "größe", "10.0.0.1", "a-b", @"x\nnext"];

    private readonly Random _random = new(seed);
    private readonly Dictionary<string, List<Line>> _delayed =
        Tenants.ToDictionary(name => name, _ => new List<Line>());
    private int _pushes;

    public LabelSets Labels { get; } = new();

    /// <summary>In their order of arrival. Each text is unique.</summary>
    public List<Line> Lines { get; } = [];

    private long Now => Start + _pushes * Second;

    public void Push(int count, Action<string, DecodedPush> add, string app = "web")
    {
        for (; count > 0; count--)
        {
            var tenant = Tenants[++_pushes % 4 / 3];
            var lines = CreateLines(tenant, app).Select(line => line with { Push = _pushes }).ToList();
            add(tenant, Encode(lines));
            Lines.AddRange(lines.GroupBy(line => line.Stream).SelectMany(stream => stream));
        }
    }

    /// <summary>Fails if a line is stored twice, or was never pushed.</summary>
    public List<Line> ListMissing(LogStore store)
    {
        var stored = new List<string>();
        var all = new EntryQuery((LogQuery)LogQlParser.Parse("""{app=~".+"}"""), 0, long.MaxValue);
        foreach (var tenant in Tenants)
            new StoreReader(store, Labels).Read(tenant, all, entry => stored.Add(entry.Line), default);
        var missing = Lines.ExceptBy(stored, line => line.Text).ToList();
        Assert.Equal(Lines.Count - missing.Count, stored.Count);
        return missing;
    }

    /// <summary>Each stream may have lost only its first lines, and none of the period that the store claims.</summary>
    public void AcceptEviction(LogStore store)
    {
        var missing = ListMissing(store).ToHashSet();
        foreach (var stream in Lines.GroupBy(line => (line.Tenant, line.Stream)))
            Assert.DoesNotContain(stream.SkipWhile(missing.Contains), missing.Contains);
        Assert.DoesNotContain(missing, line => line.Time >= store.Catalog.EvictedUntil);
        Lines.RemoveAll(missing.Contains);
    }

    /// <returns>How many answers said that the store is damaged.</returns>
    public int Compare(LogStore store, int queries)
    {
        Assert.Empty(ListMissing(store));
        var pushes = Lines.GroupBy(line => (line.Tenant, line.Push))
            .ToLookup(push => push.Key.Tenant, push => Encode([.. push]).Body);
        var comparison = new Comparison(store, Labels);
        for (; queries > 0; queries--)
        {
            var tenant = Tenants[_random.Next(3) / 2];
            var from = _random.Next(2) == 0 ? 0 : PickLine().Time;
            var to = _random.Next(2) == 0 ? Now + 60 * Second : Math.Max(from, PickLine().Time) + 1;
            var filter = PickFilter();
            var query = new LineQuery(LogFilter.ParseSearch(filter), from, to, tenant);
            comparison.Name = $"seed {seed}, {filter} from {from} to {to}";
            comparison.Pushes = [.. pushes[tenant]];
            comparison.CompareLines(query, _random.Next(2) == 0, (_random.Next(2) == 0 ? 60 : 7) * Second);
            comparison.CompareErrors(query);
            comparison.CompareLogQl(query, _random.Next(2) == 0);
        }

        return comparison.DamageReports;
    }

    private Line PickLine() => Lines[_random.Next(Lines.Count)];

    private string PickFilter() => _random.Next(12) switch
    {
        0 => PickLine().Text.Split(' ')[^1].Split('(')[0].ToUpperInvariant(),
        1 => $"\"{_random.GetHexString(3)}\"",
        2 => "next -paid",
        3 => "pod=db-1",
        4 => "app=java level=error",
        5 => """{app=~".+"} |= " größe " """,
        6 => "level>=warn",
        7 => "service=rare",
        8 => "IOException",
        _ => "",
    };

    private List<Line> CreateLines(string tenant, string app)
    {
        List<Line> lines = [.. _delayed[tenant]];
        _delayed[tenant].Clear();
        for (var i = 0; i < 6; i++)
        {
            var time = _random.Next(3) == 0 ? Now : Now + _random.Next(1000) * (Second / 1000);
            var stream = _random.Next(3) == 0 ? "db" : app;
            if (_random.Next(300) == 0) time -= _random.Next(200) * Second;
            lines.Add(new Line(tenant, stream, time, CreateText(), stream == "db" ? $"db-{_random.Next(2)}" : null));
        }

        if (_random.Next(10) == 0) lines.Add(new Line(tenant, "rare", Now, CreateText()));
        if (_random.Next(3) > 0) return lines;
        var name = _random.Next(2) == 0 ? "java" : "labelled";
        var type = _random.Next(2) == 0 ? "IOException" : "EOFException";
        lines.Add(new Line(tenant, name == "java" ? name : $"{name}/error", Now, CreateText("ERROR")));
        lines.Add(new Line(tenant, name, Now + 1, $"java.io.{type}: closed {_pushes}"));
        var sent = _random.Next(4);
        for (var i = 0; i < 3; i++)
            (i < sent ? lines : _delayed[tenant]).Add(new(tenant, name, Now + 2, $"\tat a.B.c{i}(B.java:{_pushes})"));
        return lines;
    }

    private string CreateText(string? level = null)
    {
        level ??= _random.Next(12) switch { 0 => "ERROR", 1 => "WARN", _ => "INFO" };
        return $"2023-11-14 12:00:00 {level} {Words[_random.Next(Words.Length)]} 1a{_random.GetHexString(62, true)}";
    }

    private DecodedPush Encode(List<Line> lines)
    {
        var streams = lines.GroupBy(line => line.Stream).Select(stream => new
        {
            stream = stream.Key.Split('/').Index().ToDictionary(part => part.Index == 0 ? "app" : "level", x => x.Item),
            values = stream.Select(line => line.Pod is null
                ? new object[] { $"{line.Time}", line.Text } : [$"{line.Time}", line.Text, new { pod = line.Pod }]),
        });
        return new PushDecoder(Labels).DecodeJson(JsonSerializer.SerializeToUtf8Bytes(new { streams }));
    }

    /// <param name="Stream">The label app, and after a slash the label level.</param>
    internal sealed record Line(string Tenant, string Stream, long Time, string Text, string? Pod = null, int Push = 0);

    private sealed class Comparison(LogStore store, LabelSets labels)
    {
        private readonly StoreSearch _search = new(store, labels);
        private readonly StoreReader _reader = new(store, labels);

        public string Name { get; set; } = "";

        public List<ReadOnlyMemory<byte>> Pushes { get; set; } = [];

        public int DamageReports { get; private set; }

        public void CompareLines(LineQuery query, bool isForward, long step)
        {
            NearestLines found = new(50, isForward), plain = new(50, isForward);
            LineCounts counted = new(Start, step, 120), plainCounts = new(Start, step, 120);
            var visited = new List<long>();
            Ask(() => _search.Find(query, found, default));
            Ask(() => _search.Count(query, counted, default));
            Ask(() => _search.Visit(query, (_, time, _, _, _) => visited.Add(time), default));
            var matches = new List<long>();
            var finding = new PushScan(query, labels, default);
            var counting = new PushScan(query, labels, default) { Visit = (_, time, _, _, _) => matches.Add(time) };
            foreach (var (index, push) in Pushes.Index())
            {
                finding.Find(push.Span, new LineOrigin(query.Tenant!, index), plain);
                counting.Count(push.Span, plainCounts);
            }

            AssertSame("lines", plain.Lines.Select(Describe), found.Lines.Select(Describe));
            AssertSame("counts", Describe(plainCounts), Describe(counted));
            if (!store.Catalog.List().Exists(part => part.IsReserved))
                AssertSame("visits", matches.Order(), visited.Order());
        }

        public void CompareErrors(LineQuery query)
        {
            var plain = new List<Error>();
            var scan = new ErrorScan(query, labels, error => plain.Add(Error.Of(error)), default);
            foreach (var push in Pushes) scan.Read(push.Span, new LineOrigin(query.Tenant!, 0));
            scan.Complete();

            AssertSame("error texts", Sort(plain), Sort(Visit(ErrorDetail.Text)));
            AssertSame("error times", Sort(WithoutText(plain)), Sort(WithoutText(Visit(ErrorDetail.Times))));
            // Totals also count the errors of a block whose lines are lost.
            if (store.Catalog.DamagedParts == 0) AssertSame("totals", Sum(plain), Sum(Visit(ErrorDetail.Totals)));
            if (plain.Count > 0 && query.Filter.ErrorKind is null)
                CompareErrors(query with { Filter = query.Filter with { ErrorKind = plain[^1].Id } });

            List<Error> Visit(ErrorDetail detail)
            {
                var errors = new List<Error>();
                var asked = query with { ErrorDetail = detail };
                Ask(() => _search.VisitErrors(asked, error => errors.Add(Error.Of(error)), default));
                return errors;
            }
        }

        public void CompareLogQl(LineQuery query, bool isForward)
        {
            var tenant = query.Tenant!;
            var all = new EntryQuery((LogQuery)LogQlParser.Parse("""{app=~".+"}"""), query.From, query.To);
            var entries = all with { Lines = query.Filter.Query ?? all.Lines };
            LineSelection found = new(isForward, 50), plain = new(isForward, 50);
            _reader.Select(tenant, entries, found, default);
            Scan(entries, plain.Add);
            AssertSame("LogQL", plain.Entries.Select(entry => entry.Line), found.Entries.Select(entry => entry.Line));

            var streams = new HashSet<LabelSet>();
            Scan(all, entry => streams.Add(entry.Stream!));
            var series = new StoredStreams(store).List(tenant, query.From, query.To).Select(stream => stream.Labels);
            if (store.Catalog.DamagedParts == 0) AssertSame("series", Sort(streams), Sort(series));

            var metric = LogQlParser.Parse(isForward
                ? """sum by (app, detected_level) (count_over_time({app=~".+", app!="db"}[1m]))"""
                : """sum by (pod) (bytes_over_time({app=~".+"}[2m]))""");
            var steps = MetricEvaluation.Steps(Start, Math.Max(Start, query.To), 60 * Second);
            AssertSame("metrics", Evaluate(Scan), Evaluate((asked, add) => _reader.Read(tenant, asked, add, default)));

            IEnumerable<string> Evaluate(Action<EntryQuery, Action<FoundEntry>> read) => Sort(
                new MetricEvaluation((asked, add) => read(asked with { DetectsLevel = true }, add))
                    .Evaluate(metric, steps)
                    .Select(row => StoreSeries.KeyOf(row.Labels) + string.Join(' ', row.Values)));
        }

        private static IEnumerable<string> Sort<T>(IEnumerable<T> rows) =>
            rows.Select(row => $"{row}").Order(StringComparer.Ordinal);

        private static IEnumerable<Error> WithoutText(List<Error> errors) =>
            errors.Select(error => error with { Text = "" });

        private static IEnumerable<string> Sum(List<Error> errors) => Sort(
            errors.AggregateBy(error => error.Id, default(ErrorTotal), (sum, error) => sum.Add(error.Total)));

        private static string Describe(FoundLine line) =>
            $"{line.Timestamp} {line.Stream} {line.Level} {line.Text} {string.Join(',', line.Fields)}";

        private static IEnumerable<string> Describe(LineCounts counts) => Sort(counts.Labels)
            .Concat(Enum.GetValues<LineLevel>().Select(level => string.Join(' ', counts.Of(level).ToArray())));

        private void Scan(EntryQuery query, Action<FoundEntry> add)
        {
            foreach (var push in Pushes)
            {
                _reader.ReadPush(push.Span, query, entry =>
                {
                    if (entry.Timestamp >= query.From && entry.Timestamp < query.To) add(entry);
                });
            }
        }

        private void Ask(Action ask)
        {
            try
            {
                ask();
            }
            catch (StoreDamageException)
            {
                DamageReports++;
            }
        }

        private void AssertSame<T>(string kind, IEnumerable<T> plain, IEnumerable<T> stored)
        {
            var (expected, actual) = (plain.ToList(), stored.ToList());
            var difference = expected.Zip(actual).FirstOrDefault(pair => !Equals(pair.First, pair.Second));
            Assert.True(
                expected.SequenceEqual(actual),
                $"{Name}: {expected.Count} {kind}, and {actual.Count} stored\n{difference.First}\n{difference.Second}");
        }

        private sealed record Error(ErrorTotal Total, ulong Id, string Tenant, LineLevel Level, string Text)
        {
            public static Error Of(ErrorEntry error) => new(
                new ErrorTotal(error.Count, error.First, error.Timestamp, 0),
                ErrorKindId.Of(error.Service, error.Identity.Kind), error.Origin.Tenant, error.Level,
                Encoding.UTF8.GetString(error.Text));
        }
    }
}
