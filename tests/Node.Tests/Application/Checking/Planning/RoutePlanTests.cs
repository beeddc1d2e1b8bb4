using Weir.Node.OperatingSystem.Logging;

namespace Weir.Node.Tests.Application.Checking.Planning;

public sealed class RoutePlanTests
{
    private const string Current = """
        loki.source.api "in" { forward_to = [loki.write.default.receiver] }
        loki.write "default" {
          endpoint {
            url       = "http://main:3100/loki/api/v1/push"
            unmatched = true
          }
          endpoint {
            url   = "http://archive:3100/loki/api/v1/push"
            match = `{job="audit"}`
          }
        }
        """;

    [Theory]
    [InlineData("audit|shop", true)]
    [InlineData("audit|other", false)]
    public async Task A_plan_shows_the_services_whose_endpoints_change(string jobs, bool isChanged)
    {
        var rig = new PlanRig().Add("loki.source.api.in", "", "{job=\"shop\"}", "order");
        var candidate = Current.Replace("job=\"audit\"", $"job=~\"{jobs}\"", StringComparison.Ordinal);

        var report = JsonText.Write(await rig.PlanAsync(Current, candidate));

        Assert.Equal(isChanged, report.Contains("loki.write.default (archive:3100)", StringComparison.Ordinal));
    }
}
