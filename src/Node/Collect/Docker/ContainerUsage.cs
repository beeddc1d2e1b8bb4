using System.Text.Json.Serialization;

namespace Weir.Node.Collect.Docker;

/// <summary>The fields of <c>docker stats</c> that Weir uses.</summary>
internal sealed record ContainerUsage(
    [property: JsonPropertyName("cpu_stats")] UsedCpu? Cpu,
    [property: JsonPropertyName("memory_stats")] UsedMemory? Memory);

internal sealed record UsedCpu([property: JsonPropertyName("cpu_usage")] UsedCpuTime? Time);

internal sealed record UsedCpuTime([property: JsonPropertyName("total_usage")] long Nanoseconds);

internal sealed record UsedMemory(
    [property: JsonPropertyName("usage")] long Bytes,
    [property: JsonPropertyName("stats")] Dictionary<string, double>? Parts)
{
    /// <summary>Returns the memory usage without the cache that the kernel can drop, as <c>docker stats</c>
    /// does.</summary>
    public long GetWorkingSet() => Math.Max(0, Bytes - (long)(
        Parts?.GetValueOrDefault("total_inactive_file", Parts.GetValueOrDefault("inactive_file")) ?? 0));
}
