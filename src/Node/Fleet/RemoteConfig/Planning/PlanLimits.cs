namespace Weir.Node.Fleet.RemoteConfig.Planning;

/// <summary>The durations and sizes of a plan.</summary>
internal static class PlanLimits
{
    public const int SampleSecondsDefault = 5;

    /// <summary>The sample duration, in seconds, of the plan that <c>weir config apply</c> runs, and that each host
    /// runs before its trial.</summary>
    public const int ReviewSeconds = 2;

    /// <summary>The longest sample. Together with <see cref="EvaluationMax"/>, it stays below the 100 s for which a
    /// command waits.</summary>
    public const int SampleSecondsMax = 60;

    /// <summary>The most requested plans that may run on one node at a time. The plan that a managed host runs itself
    /// before it loads a revision does not count.</summary>
    public const int ConcurrentMax = 3;

    public const int SampledHostsDefault = 20;
    public const int SampledHostsMax = 200;

    /// <summary>The most services that are reported separately. Further services are added up as one.</summary>
    public const int ServicesMax = 200;

    /// <summary>Label names per service. Loki accepts 15 per stream by default.</summary>
    public const int LabelsMax = 64;

    /// <summary>Distinct values that are counted per service and label.</summary>
    public const int ValuesMax = 1000;

    public const int ValueLengthMax = 120;

    public static readonly TimeSpan EvaluationMax = TimeSpan.FromSeconds(20);

    /// <returns>The error, or null if both are in range.</returns>
    public static string? Check(double sampleSeconds, int hosts = SampledHostsDefault) =>
        sampleSeconds is not (>= 0 and <= SampleSecondsMax) ? $"--sample must be from 0s to {SampleSecondsMax}s"
        : hosts is < 1 or > SampledHostsMax ? $"--hosts must be from 1 to {SampledHostsMax}" : null;
}
