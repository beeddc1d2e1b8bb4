namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>The kinds of trouble that <c>weir services</c> shows, ordered from the worst.</summary>
internal enum ServiceTrouble : byte
{
    Down, Failed, FailedToStart, NotBack, Crashing, Crashed, Stuck, Ended, OutOfMemory, Unhealthy, None,
}

/// <summary>The words of the API for <see cref="ServiceTrouble"/>.</summary>
internal static class TroubleWords
{
    private static readonly Dictionary<string, ServiceTrouble> ByWord =
        Enum.GetValues<ServiceTrouble>().ToDictionary(Format);

    public static string Format(ServiceTrouble trouble) => trouble switch
    {
        ServiceTrouble.Down => "down",
        ServiceTrouble.Failed => "failed",
        ServiceTrouble.FailedToStart => "failed_to_start",
        ServiceTrouble.NotBack => "has_not_come_back",
        ServiceTrouble.Crashing => "crashing",
        ServiceTrouble.Crashed => "crashed",
        ServiceTrouble.Stuck => "stuck",
        ServiceTrouble.Ended => "ended",
        ServiceTrouble.OutOfMemory => "out_of_memory",
        ServiceTrouble.Unhealthy => "unhealthy",
        _ => "",
    };

    /// <returns>Null for an unknown word, as from a later release.</returns>
    public static ServiceTrouble? Parse(string word) => ByWord.TryGetValue(word, out var trouble) ? trouble : null;
}
