namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Finds the time zone of the person who runs a command. A container is on UTC whatever its host's zone is, so
/// if the local zone is UTC and <c>TZ</c> is not set, the zone of the host at <c>/rootfs</c> is used.</summary>
internal static class HostTimeZone
{
    private const string Database = "zoneinfo/";

    public static TimeZoneInfo Find()
    {
        var isChosen = Environment.GetEnvironmentVariable("TZ") is { Length: > 0 } || !IsUtc(TimeZoneInfo.Local);
        return isChosen ? TimeZoneInfo.Local : Read("/rootfs") ?? TimeZoneInfo.Local;
    }

    public static bool IsUtc(TimeZoneInfo zone) =>
        zone.BaseUtcOffset == TimeSpan.Zero && !zone.SupportsDaylightSavingTime;

    /// <param name="root">Where the host's root is mounted.</param>
    /// <returns>Null if the host's files name no known zone.</returns>
    public static TimeZoneInfo? Read(string root)
    {
        try
        {
            // Prefer the link /etc/localtime. timedatectl changes only that, so /etc/timezone can be outdated.
            var link = new FileInfo($"{root}/etc/localtime").LinkTarget;
            var name = link?.Split(Database)[^1] ?? File.ReadAllText($"{root}/etc/timezone").Trim();
            return TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) ? zone : null;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
