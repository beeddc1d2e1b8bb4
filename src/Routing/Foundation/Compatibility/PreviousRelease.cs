using Weir.Protocol.Cluster;

namespace Weir.Routing.Foundation.Compatibility;

/// <summary>The release from which a fleet can be upgraded node by node, and everything that is sent only because its
/// nodes read it. They take a missing flag for a missing feature, and then refuse rollouts, searches or relays. No code
/// of this release reads these flags.</summary>
/// <remarks>The next release raises <see cref="VersionMin"/>, deletes the rest of this file with its callers, and marks
/// the numbers of these fields as reserved.</remarks>
internal static class PreviousRelease
{
    /// <summary>The response header with which <c>weir serve-config</c> announces that it looks up a host's file by
    /// both its full and its short name.</summary>
    public static readonly KeyValuePair<string, string> HostNamesHeader = new("X-Weir-Host-Names", "full, short");

    public static Version VersionMin { get; } = new(0, 12, 0);

    /// <param name="version">A node's version, such as <c>0.12.0+26b70f7</c>.</param>
    /// <returns>False if the text is no version, as for a node that has not reported yet.</returns>
    public static bool IsNewerThan(string version) =>
        Version.TryParse(version.Split('+', '-')[0], out var number) && number < VersionMin;

    /// <summary>Whether a node ignores the routes of endpoints. A record that the previous release has stored has no
    /// version.</summary>
    public static bool LacksRoutes(string version) =>
        !Version.TryParse(version.Split('+', '-')[0], out var number) || number < new Version(0, 13, 0);

    public static void AddFlags(NodeState state)
    {
        state.AppliesPolicies = true;
        state.MovesTenants = true;
        state.DiscardsStreams = true;
        state.ListsServices = true;
        state.SupportsRevisions = true;
    }

    public static AlertingState AddFlags(AlertingState state, bool isWriter)
    {
        state.Relays = isWriter;
        return state;
    }

    public static KnownWriter AddFlags(KnownWriter writer)
    {
        writer.SupportsTokens = true;
        writer.SupportsRevisions = true;
        writer.SupportsRolloutControls = true;
        return writer;
    }

    public static void AddFlags(WriterMessage message)
    {
        message.KnowsSideLanes = true;
        message.ReportsProgress = true;
    }

    public static ListServices AddFlags(ListServices request) => new(request) { KnowsPlatforms = true };

    public static void AddFlags(ServiceReport report) => report.HasProjects = true;

    /// <summary>Without the flag, a writer that takes over the evaluation withholds the findings about units.</summary>
    public static void AddFlags(AlertSnapshot snapshot) => snapshot.SendsUnitFindings = true;

    public static void AddFlags(CountReport report)
    {
        report.ListsKinds = true;
        report.ListsDetails = true;
    }

    public static void AddFlags(CountingNode node)
    {
        node.LacksKinds = false;
        node.ListsDetails = true;
    }
}

// The flags in JSON answers. Each answer derives from its record.

internal abstract record SearchFlags
{
    public bool HasOperators { get; } = true;

    public bool HasEntries { get; } = true;

    public bool HasErrorKinds { get; } = true;

    public bool HasScopes { get; } = true;
}

internal abstract record ErrorFlags
{
    public bool HasWholeHistory { get; } = true;
}

internal abstract record RolloutFlags
{
    public bool SupportsControls { get; } = true;
}

public abstract record CountFlags
{
    public bool CoversLateLines { get; } = true;
}
