namespace Weir.Protocol.Prometheus;

/// <summary>Checks for legacy names, which every version of Prometheus accepts without quotes.</summary>
public static class MetricNames
{
    /// <summary>Whether the name has only letters, digits, underscores and colons, and does not start with a
    /// digit.</summary>
    public static bool IsLegacyMetric(ReadOnlySpan<byte> name) => IsLegacy(name, takesColons: true);

    /// <summary>Whether the name has only letters, digits and underscores, and does not start with a digit.</summary>
    public static bool IsLegacyLabel(ReadOnlySpan<byte> name) => IsLegacy(name, takesColons: false);

    private static bool IsLegacy(ReadOnlySpan<byte> name, bool takesColons)
    {
        foreach (var character in name)
        {
            if (!char.IsAsciiLetterOrDigit((char)character) && character != '_' && !(takesColons && character == ':'))
                return false;
        }

        return !name.IsEmpty && !char.IsAsciiDigit((char)name[0]);
    }
}
