using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Services;

/// <summary>Prints the pods and the Warning events of a Kubernetes workload.</summary>
internal sealed class WorkloadPrinter(Screen screen)
{
    private const int WarningsShown = 20;

    public void PrintPods(List<ContainerRow> pods)
    {
        if (pods.Count == 0) return;
        Column[] columns = [new("pod") { IsWhole = true }, "node", "state", "restarts", "last exit"];
        var table = new TextTable(columns) { Wraps = true };
        foreach (var pod in pods)
        {
            var exit = ServicePrinter.DescribeExit(pod);
            table.Add(
                pod.Name, pod.Host.Length > 0 ? pod.Host : "-",
                new Cell(pod.State, pod.Trouble.Length > 0 ? Tone.Bad : Tone.Plain),
                pod.Restarts is { } restarts ? Readable.Count(restarts) : Readable.Unknown,
                exit.Length > 0 ? exit : "-");
        }

        screen.WriteLine();
        table.Print(screen);
        foreach (var same in pods.Where(pod => pod.Cause?.Length > 0).GroupBy(pod => pod.Cause))
        {
            var subject = same.Count() == 1 ? same.First().Name : Amount.Of(same.Count(), "pod");
            screen.WriteWrapped($"{subject}: {same.Key}", prefix: "  ");
        }
    }

    public void PrintWarnings(IEnumerable<EventRow> events)
    {
        var warnings = events.Where(known => known.Kind == EventRow.Warning).ToList();
        if (warnings.Count == 0) return;
        screen.WriteLine();
        screen.WriteWrapped("Warning events", Tone.Heading);
        foreach (var warning in warnings.Take(WarningsShown))
        {
            var time = DateTimeOffset.FromUnixTimeMilliseconds(warning.AtMs);
            var times = warning.Count > 1 ? $", {warning.Count} times" : "";
            screen.WriteWrapped(
                $"{warning.Reason}: {warning.Message} ({warning.Instance}{times})", prefix: $"  {time:u}  ");
        }

        if (warnings.Count > WarningsShown) screen.WriteLine($"  and {warnings.Count - WarningsShown} more");
    }
}
