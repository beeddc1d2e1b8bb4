using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>Compares versions, finds the deploy before an error or a crash, and describes it. Times are milliseconds
/// since the epoch.</summary>
internal static class Deploys
{
    /// <summary>The limit on deploys kept for one service.</summary>
    public const int CountMax = 20;

    public const long KeptMs = 30 * TimeSpan.MillisecondsPerDay;

    /// <summary>An error or crash that first appears within this time after a deploy is reported together with that
    /// deploy.</summary>
    public const long MentionedMs = 30 * TimeSpan.MillisecondsPerMinute;

    /// <summary>How much earlier than a deploy an error may be stamped, and still be attributed to that deploy. Docker
    /// records a start when the process already runs, and alerts round times down to seconds.</summary>
    private const long EarlyMsMax = 1500;

    private const int ShortIdLength = 12;

    public static ServiceVersion CreateVersion(string? image, string? imageId, IDictionary<string, string>? labels)
    {
        string? hash = null;
        labels?.TryGetValue("com.docker.compose.config-hash", out hash);
        return new ServiceVersion { Image = Cut(image ?? ""), ImageId = Shorten(imageId), ConfigHash = Shorten(hash) };
    }

    public static bool IsSame(ServiceVersion first, ServiceVersion second) =>
        first.ImageId == second.ImageId && first.ConfigHash == second.ConfigHash;

    /// <returns>False if either version is unknown.</returns>
    public static bool IsKnownSame(ServiceVersion? first, ServiceVersion? second) =>
        first is not null && second is not null && IsSame(first, second);

    /// <summary>Validates a deploy received from another node.</summary>
    public static bool IsValid(Deploy deploy) => deploy.From is not null && deploy.To is not null
        && deploy.At > 0 && deploy.At < DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <returns>The latest deploy shortly before that time; null if there is none.</returns>
    public static Deploy? FindBefore(IEnumerable<Deploy> deploys, long seenAt) => deploys
        .Where(deploy => IsValid(deploy) && seenAt - deploy.At is >= -EarlyMsMax and <= MentionedMs)
        .MaxBy(deploy => deploy.At);

    /// <summary>Finds the deploy that may have caused an error. The last errors of a replaced container are not
    /// attributed to the new version.</summary>
    /// <param name="container">The container or pod that has logged the error; "" if that is unknown.</param>
    /// <returns>Null if there was no deploy shortly before that time, or if the former version may have logged the
    /// error.</returns>
    public static Deploy? FindBeforeError(IEnumerable<Deploy> deploys, long seenAt, string container)
    {
        var deploy = FindBefore(deploys, seenAt);
        if (deploy is null || seenAt <= deploy.PreviousExitAt) return null;
        if (deploy.IsRollout)
            return deploy.FirstPods.TryGetValue(container, out var createdAt) && createdAt <= seenAt ? deploy : null;
        var running = deploy.Replaced.Where(former => former.EndedAt == 0 || seenAt <= former.EndedAt);
        return running.Any(former => container.Length == 0 || former.Name == container) ? null : deploy;
    }

    /// <returns>Such as <c>first seen 40 s after shop/api changed from api:41 to api:42</c>.</returns>
    public static string DescribeOnset(Deploy deploy, long seenAt)
    {
        var delay = TimeSpan.FromMilliseconds(Math.Clamp(seenAt - deploy.At, 0, MentionedMs));
        var name = deploy.Project.Length > 0 ? $"{deploy.Project}/{deploy.Service}" : deploy.Service;
        return $"first seen {Amount.Time(delay)} after {Cut(name)} {DescribeChange(deploy)}";
    }

    public static string DescribeChange(Deploy deploy)
    {
        var from = Cut(deploy.From.Image);
        var to = Cut(deploy.To.Image);
        if (from != to) return $"changed from {from} to {to}";
        return deploy.From.ImageId == deploy.To.ImageId ? "changed its configuration"
            : $"changed from {from} ({Shorten(deploy.From.ImageId)}) to {to} ({Shorten(deploy.To.ImageId)})";
    }

    /// <summary>Shortens a hash, and removes the prefix <c>sha256:</c>, which Podman omits in some responses.</summary>
    private static string Shorten(string? hash)
    {
        var digits = (hash ?? "").Split(':')[^1];
        return digits[..Math.Min(digits.Length, ShortIdLength)];
    }

    private static string Cut(string text) => FaultText.Cut(text, HostCheckLimits.TextLengthMax);
}
