using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Maps a file that contains a single number to a metric.</summary>
/// <param name="File">The file's name in the device's folder.</param>
/// <param name="Family">The metric that the number is exported as.</param>
/// <param name="Scale">The factor that converts the number to the metric's unit.</param>
internal readonly record struct FileValue(string File, Family Family, double Scale = 1)
{
    /// <summary>Adds a sample for each file that exists. Drivers omit the files that their device does not
    /// support.</summary>
    public static void AddAll(
        FileValue[] values, string folder, HostFiles files, FamilyPage page,
        params ReadOnlySpan<(string Name, string Value)> labels)
    {
        foreach (var value in values)
        {
            if (files.TryReadNumber($"{folder}/{value.File}", out var number))
                page.Add(value.Family, number * value.Scale, labels);
        }
    }
}
