namespace Weir.Node.Terminal;

/// <summary>Exit codes of every command.</summary>
internal static class ExitCodes
{
    public const int Done = 0;

    /// <summary>The command was understood; what it was asked for failed, or was found wrong.</summary>
    public const int Failed = 1;

    /// <summary>The command line itself is wrong: nothing was done.</summary>
    public const int Misused = 2;

    /// <summary>What was asked for could not be found out.</summary>
    public const int Undecided = 2;
}
