namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Orders the logs of a container's runs. Pipelines for pods usually drop the file name, so that all runs are
/// one stream.</summary>
internal static class ContainerRuns
{
    /// <param name="tails">Tails that have not started yet.</param>
    public static void Order(IEnumerable<FileTail> tails)
    {
        var containers = tails.Where(tail => KubeletLog.FindRun(tail.Path) is not null)
            .GroupBy(tail => Path.GetDirectoryName(tail.Path));
        foreach (var container in containers)
        {
            var runs = container.OrderBy(tail => KubeletLog.FindRun(tail.Path)).ToList();
            for (var i = 1; i < runs.Count; i++) runs[i].Follow(runs[i - 1]);
        }
    }
}
