using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Writers.Lifecycle;

/// <summary>Compares the lines that were written with those that the endpoints have. It asks Weir nothing.</summary>
internal sealed class LineOracle(IReadOnlyList<LokiSink> sinks)
{
    private readonly Dictionary<string, (string Host, string Tenant)> _written = [];
    private readonly HashSet<string> _copied = [];
    private readonly HashSet<string> _lost = [];

    public int Count => _written.Count;

    public void Write(string host, string tenant, string path, int count)
    {
        var lines = Enumerable.Range(Count, count).Select(number => $"{host} {number}").ToList();
        foreach (var line in lines) _written[line] = (host, tenant);
        File.AppendAllLines(path, lines);
    }

    /// <summary>A clone sends the backlog of its original too.</summary>
    public void AllowDuplicates(string host) => _copied.UnionWith(_written.Keys.Where(it => _written[it].Host == host));

    public void AcknowledgeLoss(string host) => _lost.Add(host);

    /// <summary>Fails when a line has reached the wrong tenant, or one endpoint twice.</summary>
    /// <returns>The number of missing lines of each host that has any.</returns>
    public List<KeyValuePair<string, int>> FindMissing()
    {
        HashSet<string> arrived = [];
        foreach (var sink in sinks)
        {
            HashSet<string> seen = [];
            foreach (var (tenant, _, _, line) in sink.Arrivals)
            {
                Assert.Equal((line, _written[line].Tenant), (line, tenant));
                Assert.True(seen.Add(line) || _copied.Contains(line), $"\"{line}\" has arrived twice");
            }

            arrived.UnionWith(seen);
        }

        return [.. _written.Where(one => !arrived.Contains(one.Key) && !_lost.Contains(one.Value.Host))
            .CountBy(one => one.Value.Host)];
    }
}
