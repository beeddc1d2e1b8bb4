namespace Weir.Protocol.Otlp;

/// <summary>The names of the severity numbers of log records, as used in the label <c>level</c>.</summary>
public static class SeverityLevel
{
    /// <summary>The largest severity that has a name.</summary>
    public const int Max = 24;

    private const int Steps = 4;

    private static readonly string[] Names = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"];

    /// <returns>Null for a number without a name.</returns>
    public static string? Of(long severity)
    {
        if (severity is < 1 or > Max) return null;
        var (group, step) = Math.DivRem((int)severity - 1, Steps);
        return Names[group] + (step > 0 ? $"{step + 1}" : "");
    }
}
