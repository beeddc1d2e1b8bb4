using System.CommandLine;
using Weir.Routing.Configuration.Doctor;

namespace Weir.Node.Application.Checking.Doctor;

/// <summary><c>--role</c> of the commands that check a file.</summary>
internal sealed class RoleOption : Option<string?>
{
    private static readonly Dictionary<string, FleetRole> Roles = new()
    {
        ["standalone"] = FleetRole.None, ["host"] = FleetRole.Host, ["writer"] = FleetRole.Writer,
    };

    public RoleOption()
        : base("--role")
    {
        Description = "Check PATH as the file of a standalone node, a host or a writer. Default: inferred from it.";
        AcceptOnlyFromAmong([.. Roles.Keys]);
    }

    /// <returns>Null if the option was not given.</returns>
    public FleetRole? Read(ParseResult parsed) => parsed.GetValue(this) is { } given ? Roles[given] : null;

    public static string DescribeInference(FleetRole role) => (role == FleetRole.Host
            ? "Checked as a host of a fleet, because its destinations have no endpoints: a standalone node would "
                + "deliver nothing."
            : "Checked as a writer of a fleet, because it has destinations without sources.")
        + " For a standalone node, add --role standalone.";
}
