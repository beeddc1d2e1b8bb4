using Weir.Node.Operations.Requests;
using Weir.Node.Terminal;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operations.Status;

internal sealed record AlertSummary(string Name, string State);

/// <summary>The part of <c>/api/v1/alerts</c> that <c>weir status</c> mentions.</summary>
internal sealed record FiringAlerts(IReadOnlyList<AlertSummary> Alerts)
{
    private const int NamesMax = 5;

    /// <summary>A node that is too old, or runs without alerts, has none.</summary>
    public static async Task<FiringAlerts> ReadAsync(AdminClient client, CancellationToken cancel)
    {
        try
        {
            return await client.GetAsync<FiringAlerts>("/api/v1/alerts", cancel);
        }
        catch (AdminRefusalException)
        {
            return new FiringAlerts([]);
        }
    }

    /// <param name="printed">Alerts that are named after the codes of these problems would only repeat them.</param>
    public void Print(IReadOnlyList<Problem> printed, Screen screen)
    {
        var codes = printed.Select(problem => problem.Code).ToHashSet();
        var firing = Alerts.Where(alert => alert.State == "firing" && !codes.Contains(alert.Name)).ToList();
        if (firing.Count == 0) return;
        var names = firing.CountBy(alert => alert.Name)
            .Select(same => same.Value > 1 ? $"{same.Key} ({same.Value})" : same.Key).ToList();
        var text = $"{Amount.Of(firing.Count, "alert is", "alerts are")} firing: "
            + $"{string.Join(", ", names.Take(NamesMax))}{(names.Count > NamesMax ? " and others" : "")}. "
            + "See `weir alerts`.";
        screen.WriteLine();
        foreach (var line in ProblemText.Wrap(Readable.Line(text), screen.Width)) screen.WriteLine(line, Tone.Bad);
    }
}
