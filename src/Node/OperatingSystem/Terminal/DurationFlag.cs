using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.Time;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>Durations on the command line: Go's, and those with days or weeks, such as <c>1d12h</c>.</summary>
internal static class DurationFlag
{
    public static bool TryParse(string text, out TimeSpan duration, out string problem)
    {
        var isValid = GoDuration.TryParse(text, out duration, out _) || LogQlQuantity.TryDuration(text, out duration);
        problem = isValid ? "" : "expected a duration such as 30s, 1h30m or 7d";
        return isValid;
    }
}
