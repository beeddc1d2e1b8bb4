namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>Exit codes of every command.</summary>
internal static class ExitCodes
{
    public const int Done = 0;

    /// <summary>The command line was valid, but the operation failed or the check found a problem.</summary>
    public const int Failed = 1;

    /// <summary>The command line itself is wrong: nothing was done.</summary>
    public const int Misused = 2;

    /// <summary>The result could not be determined, for example because the node is unreachable.</summary>
    public const int Undecided = 2;
}
