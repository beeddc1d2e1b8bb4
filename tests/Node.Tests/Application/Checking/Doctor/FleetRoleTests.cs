using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Doctor;

namespace Weir.Node.Tests.Application.Checking.Doctor;

/// <summary>The configurations of the documented fleet are mistakes only on a node without that role.</summary>
public sealed class FleetRoleTests
{
    private const string Writer = """
        loki.write "default" {
          endpoint { url = "http://loki:3100/loki/api/v1/push" }
        }
        """;

    private const string Host = """
        loki.source.api "app" {
          forward_to = [loki.write.default.receiver]
        }
        loki.write "default" { }
        """;

    [Fact]
    public void Only_a_writer_may_have_a_destination_without_sources()
    {
        Assert.Empty(FindDeadEnds(Writer, FleetRole.Writer));
        Assert.Contains("nothing sends to", Assert.Single(FindDeadEnds(Writer, FleetRole.Host)).Message);
        Assert.DoesNotContain("remove", Assert.Single(FindDeadEnds(Writer, FleetRole.None)).Hint);
    }

    [Fact]
    public void Only_a_host_may_have_a_destination_without_endpoints()
    {
        Assert.Empty(FindDeadEnds(Host, FleetRole.Host));
        Assert.Contains("has no endpoint", Assert.Single(FindDeadEnds(Host, FleetRole.Writer)).Message);
        Assert.Contains("has no endpoint", Assert.Single(FindDeadEnds(Host, FleetRole.None)).Message);
    }

    private static List<Diagnostic> FindDeadEnds(string text, FleetRole role)
    {
        var reader = new ConfigurationReader(
            Stability.GenerallyAvailable, new ConfigurationFormat(null, false, false, false), new HostInspection())
        {
            Role = role,
        };
        var read = reader.Read([new SourceFile("a.alloy", text)]);
        Assert.Empty(read.Errors);
        return [.. read.Findings.Where(finding => finding.Code == "dead-end")];
    }
}
