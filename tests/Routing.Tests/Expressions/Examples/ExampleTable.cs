using System.Text;
using System.Text.RegularExpressions;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Routing.Tests.Expressions.Examples;

internal sealed record JudgedRow(string Side, string Name, bool IsRight);

/// <summary>Applies the rules for levels and errors to the rows of <c>examples.txt</c>.</summary>
internal static class ExampleTable
{
    private const int Fillings = 60;

    private static readonly string[] Words =
        ("red blue green large small cotton leather wooden steel chair lamp shirt boot garden kitchen winter summer "
            + "classic modern pillow mirror basket candle copper marble velvet violet silver kettle ladder").Split(' ');

    public static IEnumerable<JudgedRow> Judge(string table)
    {
        foreach (var block in table.Split("\n\n").Where(block => !block.StartsWith('#')))
        {
            var lines = block.TrimEnd('\n').Split('\n');
            var side = lines[0].Split(' ')[0];
            var name = lines[0].Split(' ')[1];
            var rows = lines[1..].Select(line => line[2..]).ToList();
            if (side is "states" or "mentions")
            {
                foreach (var row in rows) yield return new JudgedRow(side, row, GetLevel(row) == name);
                continue;
            }

            var entries = side == "apart" ? rows : Fill(rows);
            var kinds = side == "apart" ? rows.Count : 1;
            yield return new JudgedRow(side, $"{name} (logged)", CountRows(entries) == kinds);
            yield return new JudgedRow(side, $"{name} (thrown)", CountRows(entries.Select(Throw)) == kinds);
        }
    }

    private static byte[] Encode(string row) => Encoding.UTF8.GetBytes(row.Replace('⏎', '\n'));

    private static string GetLevel(string row)
    {
        var level = LineLevels.OfText(Encode(row));
        return LineLevels.NameOf(level == LineLevel.Critical ? LineLevel.Fatal : level);
    }

    private static string Throw(string row) =>
        $"shop.AppException: {ErrorFingerprint.GetTitle(Encode(row), [])}⏎\tat shop.App.run(App.java:1)";

    private static int CountRows(IEnumerable<string> entries)
    {
        var data = new DataWords();
        var wordings = entries.Select(entry => ErrorFingerprint.Identify(Encode(entry), []).Wording).ToList();
        wordings.ForEach(wording => data.Add(0, wording));
        return wordings.Select(wording => data.Find(0, wording).Fingerprint).Distinct().Count();
    }

    private static List<string> Fill(List<string> templates)
    {
        var random = new Random(1);
        string Pick(int wordsMax, char separator) =>
            string.Join(separator, random.GetItems(Words, random.Next(wordsMax) + 1));
        string Create(Match placeholder) => placeholder.Value switch
        {
            "<number>" => $"{random.Next(100_000)}",
            "<uuid>" => $"{Guid.Parse(random.GetHexString(32))}",
            "<hex>" => random.GetHexString(16, lowercase: true),
            "<ip>" => $"192.0.2.{random.Next(255)}",
            "<email>" => $"{Pick(2, '.')}@example.com",
            "<word>" => Pick(1, ' '),
            "<text>" => Pick(5, ' '),
            "<path>" => $"/{Pick(4, '/')}",
            _ => placeholder.Value,
        };
        var repeated = Enumerable.Range(0, Fillings).Select(i => templates[i % templates.Count]);
        return [.. repeated.Select(template => Regex.Replace(template, @"<\w+>", Create))];
    }
}
