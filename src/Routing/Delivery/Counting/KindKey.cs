using System.Globalization;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Counting;

/// <summary>The group key of a series that reports a kind of error.</summary>
/// <param name="Version">The version of the fingerprint function on the reporting node.</param>
/// <param name="Fingerprint">From <see cref="GetFingerprint"/>. Null if the series only says that the service writes
/// lines.</param>
internal readonly record struct KindKey(int Version, ulong? Fingerprint, string Service)
{
    /// <summary>The fields that follow the fingerprint. Null if the key has no fingerprint, or the counter does not ask
    /// for details.</summary>
    public KindDetails? Details { get; init; }

    /// <summary>The service's Compose project or namespace. Empty if the lines have none.</summary>
    public string Scope { get; init; } = "";

    /// <summary>Returns the entry's former fingerprint, by which stored records can remember the error. If it has none,
    /// a counter without details gets the current fingerprint. Other counters then get 0, and the evaluator reads the
    /// current fingerprint from <see cref="Details"/>.</summary>
    public static ulong GetFingerprint(
        LineCounter counter, in ErrorIdentity identity, ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata)
    {
        var former = ErrorFingerprint.OfFormerEntry(entry, metadata);
        return former != 0 || counter.Spec.ListsDetails ? former : identity.Base;
    }

    /// <summary>Lists the keys that report a service: one with its scope, and one without.</summary>
    public KindKey[] ListServiceKeys(string scope) => scope.Length == 0 ? [this] : [this, this with { Scope = scope }];

    public string Format()
    {
        var details = $"{Details?.Format()},{Uri.EscapeDataString(Scope)}".TrimEnd(',');
        return string.Create(CultureInfo.InvariantCulture, $"{Version} {Fingerprint:x16}{details} {Service}");
    }

    /// <returns>Null for any other group.</returns>
    public static KindKey? Parse(string group)
    {
        var parts = group.Split(' ', 3);
        if (parts.Length < 3 || parts[2].Length > CountLimits.LabelLengthMax) return null;
        if (!int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var version)) return null;
        if (parts[1].Length == 0) return new KindKey(version, null, parts[2]);
        var fields = parts[1].Split(',');
        if (fields[0].Length == 0) return new KindKey(version, null, parts[2]) { Scope = ReadName(fields, 1) };
        if (!Wording.TryParseHash(fields[0], out var hash)) return null;
        return new(version, hash, parts[2]) { Details = KindDetails.Parse(fields), Scope = ReadName(fields, 10) };
    }

    /// <returns>"" if the field is missing.</returns>
    public static string ReadName(string[] fields, int index)
    {
        var name = Uri.UnescapeDataString(fields.ElementAtOrDefault(index) ?? "");
        return FaultText.Cut(name, CountLimits.LabelLengthMax);
    }
}

/// <summary>The comma-separated fields that follow the fingerprint in a <see cref="KindKey"/>.</summary>
internal sealed class KindDetails(ErrorIdentity identity)
{
    private const string Trace = "trace";

    public ErrorIdentity Identity => identity;

    /// <summary>From <see cref="ErrorFingerprint.GetFormerKind"/>.</summary>
    public ulong FormerKind { get; init; }

    /// <summary>The service's current name, if <see cref="KindKey.Service"/> is its former name, under which the
    /// service's errors are known. Otherwise empty.</summary>
    public string RenamedService { get; init; } = "";

    /// <summary>The former service name of this pod, from its whole name; empty if there is none.</summary>
    public string FormerWorkload { get; init; } = "";

    /// <summary>The Kubernetes workload of the pod that wrote the lines, if the service is named after a label instead,
    /// such as an application label. Otherwise "".</summary>
    public string Workload { get; init; } = "";

    /// <param name="fields">All fields, starting with the fingerprint. Fields added by later releases are
    /// ignored.</param>
    public static KindDetails? Parse(string[] fields) =>
        fields.Length >= 5 && Wording.TryParseHash(fields[1], out var hash)
        && Wording.TryParseHash(fields[2], out var family)
        && Wording.TryParse(fields[3], fields.ElementAtOrDefault(6), out var wording)
            ? new KindDetails(new() { Base = hash, Family = family, Wording = wording, HasTrace = fields[4] == Trace })
            {
                FormerKind = Wording.TryParseHash(fields.ElementAtOrDefault(5), out var former) ? former : 0,
                RenamedService = KindKey.ReadName(fields, 7),
                FormerWorkload = KindKey.ReadName(fields, 8),
                Workload = KindKey.ReadName(fields, 9),
            }
            : null;

    public string Format() => string.Create(CultureInfo.InvariantCulture,
        $",{identity.Base:x16},{identity.Family:x16},{identity.Wording.Format()},{(identity.HasTrace ? Trace : "")}"
        + $",{FormerKind:x16},{identity.Wording.FormatMarks()}")
        + $",{Uri.EscapeDataString(RenamedService)},{Uri.EscapeDataString(FormerWorkload)}"
        + $",{Uri.EscapeDataString(Workload)}";
}

/// <summary>A kind of error, or a service, that a node has to report.</summary>
/// <param name="ReadAtMs">When the entry's first line was read.</param>
internal sealed record KindSighting(LineCounter Counter, string Destination, string Tenant, KindKey Key, long ReadAtMs)
{
    /// <summary>From <see cref="KindExample"/>; "" if the rule keeps none.</summary>
    public string Example { get; init; } = "";

    /// <summary>Whether the service has reported so many kinds in this period that it must leave room for other
    /// services.</summary>
    public bool IsFlood { get; init; }
}
