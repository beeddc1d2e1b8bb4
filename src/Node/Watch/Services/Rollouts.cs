using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Services;

/// <summary>Merges the deploys of one service on many hosts into rollouts. It is pure.</summary>
internal static class Rollouts
{
    /// <summary>The longest pause between two hosts of one rollout. It is long because a canary can run for
    /// hours.</summary>
    private const long PauseMsMax = TimeSpan.MillisecondsPerDay;

    /// <returns>The rollouts, newest first.</returns>
    public static List<DeployRow> Merge(IEnumerable<(string Host, Deploy Deploy)> deploys)
    {
        var rollouts = new List<Rollout>();
        var latest = new Dictionary<string, Rollout>();
        var valid = deploys.Where(known => Deploys.IsValid(known.Deploy));
        foreach (var (host, deploy) in valid.OrderBy(known => known.Deploy.At))
        {
            // Group deploys by the new image's name, and by whether the image changed. Hosts can differ in their
            // configuration hash, and in the id of an image that each has built or pulled.
            var target = $"{deploy.To.Image} {deploy.From.ImageId == deploy.To.ImageId}";
            var rollout = latest.GetValueOrDefault(target);
            if (rollout is null || rollout.Hosts.Contains(host) || deploy.At - rollout.LastAt > PauseMsMax)
            {
                rollout = new Rollout(deploy);
                latest[target] = rollout;
                rollouts.Add(rollout);
            }

            rollout.Hosts.Add(host);
            rollout.LastAt = deploy.At;
        }

        return [.. rollouts.TakeLast(Deploys.CountMax).Reverse().Select(rollout => rollout.ToRow())];
    }

    private sealed class Rollout(Deploy first)
    {
        public SortedSet<string> Hosts { get; } = new(StringComparer.Ordinal);

        public long LastAt { get; set; }

        public DeployRow ToRow() => new(
            first.At, LastAt, first.From.Image, first.To.Image, Deploys.DescribeChange(first), Hosts.Count,
            [.. Hosts.Take(ServiceLimits.NamesMax)]);
    }
}
