namespace Weir.Node.Operations.Search;

/// <summary>Times and sizes of searches.</summary>
internal static class SearchLimits
{
    /// <summary>How long a node works on one, its wait for a turn included. Then it answers with what it has.</summary>
    public static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(20);

    /// <summary>How long all nodes together may take.</summary>
    public static readonly TimeSpan FleetTimeMax = TimeSpan.FromSeconds(40);

    /// <summary>A search that nobody has asked for so long ends.</summary>
    public static readonly TimeSpan UnaskedMax = TimeSpan.FromSeconds(6);

    /// <summary>Searches that a node has at once, running or waiting.</summary>
    public const int OpenMax = 16;

    /// <summary>Nodes that one search is under way to.</summary>
    public const int NodesAtOnceMax = 64;

    public const int LinesDefault = 100;

    public const int LinesMax = 10_000;

    /// <summary>Lines on each side of a line.</summary>
    public const int ContextMax = 1000;

    public const int BucketsMax = 120;

    /// <summary>Names of labels in counts, and values of each: those with most lines.</summary>
    public const int LabelsMax = 50;

    /// <summary>Of searches for lines, and as many of counts: together half the cores, so that delivery has the
    /// others.</summary>
    public static int RunningMax => Math.Max(1, Environment.ProcessorCount / 4);
}
