using Weir.Node.Platform.Linux;

namespace Weir.Node.Metrics.Exporters.Unix;

/// <summary>A file of one number that is a metric.</summary>
/// <param name="File">Its name in the device's folder.</param>
/// <param name="Family">What it is shown as.</param>
/// <param name="Scale">What the number is multiplied by.</param>
internal readonly record struct FileValue(string File, Family Family, double Scale = 1)
{
    /// <summary>Adds the numbers that are there; drivers leave out what their device does not know.</summary>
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
