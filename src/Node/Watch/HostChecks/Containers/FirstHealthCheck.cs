using System.Text.Json;
using Weir.Node.Collect.Docker;
using Weir.Protocol.Time;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Computes when a container's first health check is overdue. Docker runs that check only after the check's
/// interval, and reports the health as "starting" until then. It uses no I/O and no clock.</summary>
internal static class FirstHealthCheck
{
    /// <summary>Covers the default timeout of 30 s, and the delay of the event with the result.</summary>
    private const long GraceMs = TimeSpan.MillisecondsPerMinute;

    /// <param name="details">The details of a container whose health is "starting".</param>
    /// <param name="now">Limits the start time, because the clock of a remote engine can be ahead.</param>
    /// <returns>When the first check is overdue, in milliseconds since the epoch; 0 if a check has already run.
    /// </returns>
    public static long FindOverdueAt(ContainerDetails details, long now)
    {
        var startedAt = details.GetStartedAt();
        var results = details.State?.Health?.Log;
        var hasResults = results?.ValueKind == JsonValueKind.Array;
        // Docker keeps the results from before a restart.
        if (hasResults && results!.Value.EnumerateArray().Any(result => !HasBegunBefore(result, startedAt))) return 0;

        var check = details.Config?.Healthcheck;
        var waitMs = ReadMilliseconds(check, "Interval") + ReadMilliseconds(check, "Timeout") + GraceMs;
        return Math.Min(startedAt.ToUnixTimeMilliseconds(), now) + waitMs;
    }

    private static bool HasBegunBefore(JsonElement result, DateTimeOffset time)
    {
        var start = FindField(result, "Start", JsonValueKind.String);
        return start is not null && start.Value.TryGetDateTimeOffset(out var begunAt) && begunAt < time;
    }

    /// <returns>0 if the duration is absent or malformed.</returns>
    private static long ReadMilliseconds(JsonElement? check, string name)
    {
        var duration = FindField(check, name, JsonValueKind.Number);
        if (duration is null || !duration.Value.TryGetInt64(out var nanoseconds)) return 0;
        return Math.Max(nanoseconds, 0) / UnixNanoseconds.PerMillisecond;
    }

    private static JsonElement? FindField(JsonElement? owner, string name, JsonValueKind kind)
    {
        if (owner?.ValueKind != JsonValueKind.Object) return null;
        return owner.Value.TryGetProperty(name, out var field) && field.ValueKind == kind ? field : null;
    }
}
