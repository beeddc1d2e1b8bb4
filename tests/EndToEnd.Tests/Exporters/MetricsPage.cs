using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Weir.EndToEnd.Tests.Exporters;

/// <summary>A page in the Prometheus text format, taken apart to be compared.</summary>
internal sealed partial class MetricsPage
{
    private readonly Dictionary<string, string> _types = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _helps = new(StringComparer.Ordinal);
    private readonly List<(string Name, Dictionary<string, string> Labels, double Value)> _samples = [];

    public MetricsPage(string text)
    {
        Text = text;
        foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var words = line.Split(' ', 4);
            if (line.StartsWith("# HELP ", StringComparison.Ordinal)) _helps[words[2]] = words[^1];
            if (line.StartsWith("# TYPE ", StringComparison.Ordinal)) _types[line.Split(' ')[2]] = line.Split(' ')[3];
            if (line[0] == '#') continue;
            var labels = Label().Matches(line)
                .ToDictionary(match => match.Groups[1].Value, match => match.Groups[2].Value);
            var value = double.Parse(line[(line.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture);
            _samples.Add((line[..line.IndexOfAny(['{', ' '])], labels, value));
        }
    }

    public string Text { get; }

    /// <summary>What the heads of families say, and the labels of their samples, by name.</summary>
    public Dictionary<string, (string Type, string Help, SortedSet<string> Labels)> Families => _samples
        .GroupBy(sample => sample.Name).ToDictionary(family => family.Key, family => (
            _types.GetValueOrDefault(family.Key, ""), _helps.GetValueOrDefault(family.Key, ""),
            new SortedSet<string>(family.SelectMany(sample => sample.Labels.Keys), StringComparer.Ordinal)));

    /// <summary>Values by name and labels, <c>up instance=a job=b</c>.</summary>
    public Dictionary<string, double> Values => _samples.ToDictionary(
        sample => string.Join(' ', sample.Labels.OrderBy(label => label.Key, StringComparer.Ordinal)
            .Select(label => $"{label.Key}={label.Value}").Prepend(sample.Name)),
        sample => sample.Value);

    /// <summary>Each metric as <c>name type label,label</c>, sorted.</summary>
    /// <param name="prefix">What their names begin with.</param>
    public SortedSet<string> Shapes(params string[] prefixes) => new(
        _samples.Where(sample => prefixes.Any(prefix => sample.Name.StartsWith(prefix, StringComparison.Ordinal)))
            .Select(sample => $"{sample.Name} {_types[sample.Name]} "
                + string.Join(',', sample.Labels.Keys.Order(StringComparer.Ordinal))), StringComparer.Ordinal);

    /// <summary>The sum of all samples that have these labels.</summary>
    public double Sum(string name, params (string Name, string Value)[] labels)
    {
        var found = _samples.Where(sample => sample.Name == name
            && labels.All(label => sample.Labels.GetValueOrDefault(label.Name) == label.Value)).ToList();
        Assert.True(found.Count > 0, $"no sample of {name} with {string.Join(", ", labels)}");
        return found.Sum(sample => sample.Value);
    }

    /// <summary>What <c>promtool check metrics</c> finds, a line each, sorted.</summary>
    public async Task<SortedSet<string>> CheckAsync()
    {
        using var promtool = Process.Start(new ProcessStartInfo("promtool", ["check", "metrics"])
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        })!;
        var said = Task.WhenAll(promtool.StandardOutput.ReadToEndAsync(), promtool.StandardError.ReadToEndAsync());
        await promtool.StandardInput.WriteAsync(Text);
        promtool.StandardInput.Close();
        var lines = string.Concat(await said).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return new SortedSet<string>(lines, StringComparer.Ordinal);
    }

    [GeneratedRegex("""([a-zA-Z_]\w*)="((?:[^"\\]|\\.)*)"[,}]""")]
    private static partial Regex Label();
}
