using System.Text.RegularExpressions;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Decides which systemd units count as services.</summary>
internal static partial class UnitNames
{
    public const string ServiceSuffix = ".service";

    /// <summary>Whether the unit is a service with a stable name, such as <c>postgresql@15-main.service</c>. An
    /// instance that is named after a connection, a process or a user is not.</summary>
    public static bool IsService(string unit)
    {
        if (!unit.EndsWith(ServiceSuffix, StringComparison.Ordinal)) return false;
        return !unit.Contains('@') || !PassingInstance().IsMatch(unit);
    }

    // Matches short-lived instances of systemd template units. In other templates, a short number is stable, as in
    // worker@1 and redis@6379.
    [GeneratedRegex(
        """
        ^(user|user-runtime-dir|systemd-coredump)@
        | ^sshd?@[0-9]+\.service$
        | @[0-9]+-.*:[0-9]+-.*:[0-9]+                # a connection: its number and both addresses
        | @[0-9]+(-[0-9_]+){2,}\.service$            # a local connection: its number, a process and a user
        | @[0-9]+(-[0-9]+)?-unknown\.service$        # a connection from another namespace
        | @[0-9]{6,}\.service$                       # a process or a time
        | @[0-9a-f-]{32,}\.service$                  # a generated id
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex PassingInstance();
}
