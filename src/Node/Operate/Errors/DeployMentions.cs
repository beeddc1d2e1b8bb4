using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operate.Errors;

/// <summary>Verifies the claim in the list of errors that an error first appeared after a deploy. The list can miss
/// earlier occurrences, because it can be limited to some nodes or streams. So this class reads the whole history of
/// the affected services. Thread-safe.</summary>
internal sealed class DeployMentions(TimeProvider time)
{
    private const int VerdictsMax = 10_000;

    /// <summary>How long a verdict is cached. The web UI repeats its request, which must not read whole stores each
    /// time.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<Onset, Verdict> _verdicts = new();

    /// <param name="readAllAsync">Lists the errors that match a filter, with their first times in all stored lines.
    /// </param>
    /// <returns>The errors, with <c>Deploy</c> cleared unless the whole history confirms it.</returns>
    public async Task<IReadOnlyList<ErrorAnswer>> VerifyAsync(
        IReadOnlyList<ErrorAnswer> errors, Func<string, Task<IReadOnlyList<ErrorAnswer>>> readAllAsync)
    {
        if (_verdicts.Count >= VerdictsMax) _verdicts.Clear();
        var open = errors.Where(error => error.Deploy is not null && !HasRecentVerdict(error)).ToList();
        if (open.Count > 0)
        {
            // The lines of a Swarm service can be named after its tasks, such as api.1.ID.
            var names = string.Join('|', open.Select(error => Regex.Escape(error.Service)).Distinct());
            var all = await readAllAsync($"service=~{LogFilter.Quote($"({names})([.].*)?")}");
            var confirmed = all.Where(error => error.Deploy is not null).Select(GetOnset).ToHashSet();
            foreach (var onset in open.Select(GetOnset))
                _verdicts[onset] = new Verdict(confirmed.Contains(onset), time.GetTimestamp());
        }

        return [.. errors.Select(error => IsFirst(error) ? error : error with { Deploy = null })];
    }

    private static Onset GetOnset(ErrorAnswer error) => new(error.Tenant, error.Id, error.FirstMs);

    private bool IsFirst(ErrorAnswer error) => _verdicts.GetValueOrDefault(GetOnset(error))?.IsFirst == true;

    private bool HasRecentVerdict(ErrorAnswer error) =>
        _verdicts.TryGetValue(GetOnset(error), out var verdict) && time.GetElapsedTime(verdict.At) < KeptFor;

    private sealed record Onset(string Tenant, string Id, long FirstMs);

    private sealed record Verdict(bool IsFirst, long At);
}
