using System.IO.Enumeration;

namespace Weir.EndToEnd.Tests.Releases.Behaviour;

/// <param name="Expected">What the last release does, or what is listed as intended.</param>
internal sealed record Difference(string Key, string? Expected, string? Actual)
{
    public override string ToString() => $"{Key} = {Actual ?? "(nothing)"}   but expected: {Expected ?? "(nothing)"}";
}

/// <summary>The file <c>differences.txt</c>, whose head describes its format.</summary>
internal sealed class IntendedDifferences
{
    private readonly List<Row> _rows = [];

    /// <exception cref="FormatException">A row is malformed, or has no reason above it.</exception>
    public IntendedDifferences(IEnumerable<string> lines)
    {
        var hasReason = false;
        foreach (var line in lines.Where(line => !line.StartsWith('#')))
        {
            if (!line.StartsWith(' ')) hasReason = line.Length > 0;
            else if (hasReason && line.Trim().Split(' ', 4) is [var scenario, var key, "=", var value])
                _rows.Add(new Row(scenario, key, value));
            else throw new FormatException($"expected a reason, and below it SCENARIO KEY = VALUE: {line}");
        }
    }

    public IEnumerable<string> Scenarios => _rows.Select(row => row.Scenario);

    public static IntendedDifferences Read() =>
        new(File.ReadLines(Path.Combine(LastRelease.Folder, "Behaviour", "differences.txt")));

    /// <summary>Finds the observations that are neither as listed nor, if unlisted, as in the last release. A row that
    /// matches no observation is a difference too.</summary>
    public List<Difference> FindOthers(
        string scenario, IReadOnlyDictionary<string, string> released, IReadOnlyDictionary<string, string> current)
    {
        var rows = _rows.FindAll(row => row.Scenario == scenario);
        var keys = released.Keys.Union(current.Keys).Order(StringComparer.Ordinal).ToList();
        var changed =
            from key in keys
            let expected = rows.Find(row => row.Matches(key))?.Value ?? released.GetValueOrDefault(key)
            where expected != current.GetValueOrDefault(key)
            select new Difference($"{scenario} {key}", expected, current.GetValueOrDefault(key));
        var unused = rows.Where(row => !keys.Exists(row.Matches))
            .Select(row => new Difference($"{scenario} {row.Key}", row.Value, null));
        return [.. changed, .. unused];
    }

    private sealed record Row(string Scenario, string Key, string Value)
    {
        public bool Matches(string key) => FileSystemName.MatchesSimpleExpression(Key, key);
    }
}
