using System.Globalization;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;

namespace Weir.Routing.Rollouts;

/// <summary>Interprets an operator's choices for a rollout.</summary>
internal static class RolloutPolicy
{
    private const int SelectorsMax = 32, SelectorLengthMax = 255;

    /// <summary>The most pauses and resumes in a rollout's history. Older ones are removed.</summary>
    private const int PausesMax = 20;

    /// <param name="maxFailures">A number or a percentage of hosts; null if no failure is allowed.</param>
    /// <returns>Null if all options have their defaults.</returns>
    /// <exception cref="InvalidDataException">A value is invalid.</exception>
    public static RolloutControls? Parse(IReadOnlyList<string> canaries, string? maxFailures, bool pausesAfterCanary)
    {
        if (canaries.Count > SelectorsMax || canaries.Any(one => one is not { Length: > 0 and <= SelectorLengthMax }))
            throw new InvalidDataException($"--canary: expected a host or KEY=VALUE, at most {SelectorsMax} times");
        var (number, isPercent) = maxFailures is [.. var digits, '%'] ? (digits, true) : (maxFailures ?? "0", false);
        if (!int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
            || (isPercent && limit > 100))
            throw new InvalidDataException("--max-failures: expected a number of hosts, or a percentage such as 5%");
        return canaries.Count == 0 && limit == 0 && !pausesAfterCanary ? null : new RolloutControls
        {
            Canaries = { canaries.SelectMany(one => IsAttributeList(one) ? [one] : one.Split(',')) },
            FailuresMax = isPercent ? 0 : limit, FailuresPercent = isPercent ? limit : 0,
            PausesAfterCanary = pausesAfterCanary,
        };
    }

    /// <param name="selector">A host's name, its id, or a list of attributes such as <c>role=web,env=live</c>.</param>
    public static bool Selects(string selector, Member host) => IsAttributeList(selector)
        ? selector.Split(',').All(pair => FileSelection.IsMet(pair, host.State.Managed.Attributes))
        : selector == host.State.Name || selector == host.Id;

    public static bool IsPaused(RolloutRecord record) =>
        record is { State: RolloutState.Running, Pauses: [.., { IsPaused: true }] };

    public static bool IsPausedAfterCanary(RolloutRecord record) =>
        IsPaused(record) && record.Pauses[^1].Author.Length == 0;

    /// <param name="author">"" for the pause after the canaries.</param>
    public static void AddPause(RolloutRecord record, bool isPaused, string author, DateTimeOffset now)
    {
        if (IsPaused(record) == isPaused) return;
        if (record.Pauses.Count >= PausesMax) record.Pauses.RemoveAt(0);
        record.Pauses.Add(
            new RolloutPause { IsPaused = isPaused, Author = author, AtMs = now.ToUnixTimeMilliseconds() });
    }

    private static bool IsAttributeList(string selector) => selector.Contains('=', StringComparison.Ordinal);
}
