using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Delivery.Builders;

namespace Weir.Node.Fleet.RemoteConfig.Planning;

internal readonly record struct TalliedEntry(string Destination, string Tenant, LabelSet Labels, int Bytes);

/// <summary>The output of one configuration for one service. Tallies of several hosts can be merged.</summary>
internal sealed class OutputTally
{
    /// <summary>Separates a masked or shortened value from the hash that keeps it distinct.</summary>
    private const char HashSeparator = '\0';

    public double Lines { get; set; }

    public double Bytes { get; set; }

    public long LinesSampled { get; set; }

    /// <summary>The hashes of the streams, so that a stream that several hosts share counts once.</summary>
    public HashSet<ulong> Streams { get; set; } = [];

    public Dictionary<string, HashSet<string>> Labels { get; set; } = [];

    public HashSet<string> Tenants { get; set; } = [];

    public HashSet<string> Destinations { get; set; } = [];

    public static string GetText(string value) => value.Split(HashSeparator)[0];

    /// <param name="weight">The number of lines that the entry represents.</param>
    /// <param name="mask">Hides text that must not leave the host.</param>
    public void Add(TalliedEntry entry, double weight, Func<string, string> mask)
    {
        (Lines, Bytes, LinesSampled) = (Lines + weight, Bytes + weight * entry.Bytes, LinesSampled + 1);
        Destinations.Add(entry.Destination);
        var tenant = Hide(entry.Tenant);
        AddValues(Tenants, [tenant]);
        var stream = Fnv1a.Add(Fnv1a.Start, tenant);
        foreach (var label in entry.Labels.Labels)
        {
            var (name, value) = (Hide(label.Name), Hide(label.Value));
            stream = Fnv1a.Add(stream, $"\n{name}={value}");
            AddLabel(name, [value]);
        }
        Streams.Add(stream);

        // Masks a value, and appends a hash so that masked values stay distinct. The hash is seeded randomly in each
        // process, so the writer cannot test guesses against it.
        string Hide(string text) => TextTable.Shorten(mask(text), PlanLimits.ValueLengthMax) is var shown
            && shown != text ? $"{shown}{HashSeparator}{text.GetHashCode(StringComparison.Ordinal):x}" : text;
    }

    public void Add(OutputTally other)
    {
        (Lines, Bytes, LinesSampled) = (Lines + other.Lines, Bytes + other.Bytes, LinesSampled + other.LinesSampled);
        Streams.UnionWith(other.Streams);
        Destinations.UnionWith(other.Destinations);
        AddValues(Tenants, other.Tenants);
        foreach (var (name, values) in other.Labels) AddLabel(name, values);
    }

    private static void AddValues(HashSet<string> known, IEnumerable<string> values) =>
        known.UnionWith(values.TakeWhile(_ => known.Count < PlanLimits.ValuesMax));

    private void AddLabel(string name, IEnumerable<string> values)
    {
        if (!Labels.TryGetValue(name, out var known) && Labels.Count < PlanLimits.LabelsMax) Labels[name] = known = [];
        if (known is not null) AddValues(known, values);
    }
}
