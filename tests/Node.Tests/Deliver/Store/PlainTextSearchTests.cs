using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Tests.Operate.Search;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>Searches of lines with colours, escapes and CJK. Lines are assembled from pieces whose displayed form is
/// known, so the expected results do not depend on the decoder.</summary>
public sealed class PlainTextSearchTests : SearchTrial
{
    private const int Pushes = 6;
    private const int LinesEach = 300;

    private static readonly string[] Words =
        [" ", " ", " ", "ERROR", "fail", "IOException", "数据库", "连接", "Größe", "(uid=0)", " uid=", ",", "n", "u"];

    private static readonly string[] Colours = ["\e[31m", "\e[0m", "\e[38;5;208m", @"\u001b[1m", "#033[m"];

    private static readonly (string Stored, string Shown)[] Escapes =
    [
        (@"\n", "\n"), (@"\t", "\t"), ("\\\"", "\""), (@"\\", @"\"), (@"\u5931", "失"), (@"\u0041", "A"),
        (@"\u00f6", "ö"), (@"\/", "/"),
    ];

    private readonly List<string[]> _lines = [];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Kind", "Slow")]
    public void Contains_finds_what_a_case_insensitive_scan_finds(int seed)
    {
        var random = new Random(seed);
        var store = Fill(random);
        for (var i = 0; i < 150; i++)
        {
            var text = PickText(random);
            var isWord = text.All(char.IsLetterOrDigit);

            var found = Find(store, LogFilter.ToContains(isWord ? text.ToUpperInvariant() : LogFilter.Quote(text)));

            var expected = _lines
                .Where(line => line.Any(one => one.Contains(text, StringComparison.OrdinalIgnoreCase)));
            Assert.Equal([text, .. expected.Select(line => line[0])], found.Prepend(text));
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    [Trait("Kind", "Slow")]
    public void The_index_changes_no_result(int seed)
    {
        var random = new Random(seed);
        var store = Fill(random);
        var nonEmpty = 0;
        for (var i = 0; i < 200; i++)
        {
            var words = string.Concat(PickLine(random).Select(one => char.IsLetterOrDigit(one) ? one : ' '))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var word = words[random.Next(words.Length)];
            string[] filters =
            [
                word, $"{word[..^1]}*", $"*{word[1..]}", $"{word[0]}*{word[^1]}", $"{word}|fail", $"error -{word}",
                $"uid={word}", $"level=error {word}",
            ];
            var filter = filters[i % filters.Length];
            var matcher = new FilterMatcher(LogFilter.Parse(filter));
            var stream = new StoredStreams(store).List(StoreRoutes.DefaultTenant).First().Labels;

            var found = Find(store, filter);

            var expected = _lines.Select(line => line[0])
                .Where(line => matcher.IsMatch(stream, [], System.Text.Encoding.UTF8.GetBytes(line)));
            Assert.Equal([filter, .. expected], found.Prepend(filter));
            nonEmpty += Math.Sign(found.Count);
        }

        Assert.InRange(nonEmpty, 140, 199);
    }

    [Fact]
    public async Task Fields_that_the_Loki_API_offers_match_their_lines()
    {
        await using var server = await StoreServer.StartAsync();
        using var pushed = await server.PushJsonAsync($$"""
            {"streams":[{"stream":{"app":"a"},"values":[
              ["{{StoreServer.Now - Second}}","{\"ok\":true}",{"trace.id":"t1","severity_text":"WARN"}]]}]}
            """);

        foreach (var (name, value) in new[] { ("trace_id", "t1"), ("ok", "true"), ("detected_level", "warn") })
        {
            var (_, offered) = await server.GetAsync(
                $"/loki/api/v1/detected_field/{name}/values", "", ("query", """{app="a"}"""));
            Assert.Contains($"\"{value}\"", offered, StringComparison.Ordinal);
            Assert.Single(await server.LinesAsync($"{{app=\"a\"}} | json | {name}=\"{value}\""));
        }
    }

    private string PickLine(Random random) => _lines[random.Next(_lines.Count)][random.Next(3)];

    private string PickText(Random random)
    {
        var line = PickLine(random);
        var start = random.Next(line.Length - 2);
        return line.Substring(start, random.Next(2, Math.Min(16, line.Length - start)));
    }

    private List<string> Find(LogStore store, string filter)
    {
        var lines = new NearestLines(Pushes * LinesEach, isForward: true);
        new StoreSearch(store, Labels).Find(new LineQuery(LogFilter.Parse(filter), 0, long.MaxValue), lines, default);
        return [.. lines.Lines.Select(line => line.Text)];
    }

    /// <summary>The first push has no escapes, and the last stays in the head.</summary>
    private LogStore Fill(Random random)
    {
        var store = OpenStore(blockBytes: 4096);
        for (var push = 0; push < Pushes; push++)
        {
            var first = _lines.Count;
            for (var i = 0; i < (push == Pushes - 1 ? 10 : LinesEach); i++) _lines.Add(CreateLine(random, push > 0));
            Push(store, """{"app":"a"}""", [.. _lines.Select((line, at) => (at, line[0])).Skip(first)]);
        }

        Assert.Equal(Pushes - 1, store.Catalog.List().Count(part => part is StoreBlock));
        return store;
    }

    /// <returns>The line as stored, without colours, and as displayed.</returns>
    private static string[] CreateLine(Random random, bool hasEscapes)
    {
        var line = Enumerable.Repeat(random.GetHexString(40) + " ", 3).ToArray();
        for (var i = 0; i < 14; i++)
        {
            var word = random.Next(4) == 0 ? random.GetHexString(4) : Words[random.Next(Words.Length)];
            var (stored, shown) = Escapes[random.Next(Escapes.Length)];
            string[] piece = (hasEscapes ? random.Next(5) : -1) switch
            {
                0 => [Colours[random.Next(Colours.Length)], "", ""],
                1 => [stored, stored, shown],
                _ => [word, word, word],
            };
            line = [.. line.Zip(piece, (start, end) => start + end)];
        }

        return line;
    }
}
