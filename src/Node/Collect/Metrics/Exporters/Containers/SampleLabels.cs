namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>The labels that all samples of a container share, with room for those of one sample.</summary>
internal sealed class SampleLabels
{
    private const int MoreMax = 4;

    private readonly (string Name, string Value)[] _labels;
    private readonly int _shared;

    /// <param name="labels">The shared labels. Invalid characters in names become underscores, and the first of equal
    /// names wins.</param>
    public SampleLabels(IEnumerable<(string Name, string Value)> labels)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var shared = labels.Select(label => (Name: ToName(label.Name), label.Value))
            .Where(label => label.Value.Length > 0 && seen.Add(label.Name)).ToList();
        _shared = shared.Count;
        _labels = [.. shared, .. new (string, string)[MoreMax]];
    }

    /// <summary>Returns the shared labels plus those of one sample. The result is valid until the next call.</summary>
    public ReadOnlySpan<(string Name, string Value)> With(params ReadOnlySpan<(string Name, string Value)> more)
    {
        more.CopyTo(_labels.AsSpan(_shared));
        return _labels.AsSpan(0, _shared + more.Length);
    }

    private static string ToName(string name) => string.Create(name.Length, name, static (characters, name) =>
    {
        for (var i = 0; i < name.Length; i++)
            characters[i] = char.IsAsciiLetterOrDigit(name[i]) ? name[i] : '_';
    });
}
