namespace Weir.Node.Collect.Sources.Files.Globbing;

/// <summary>A glob is invalid.</summary>
public sealed class GlobException(string pattern, string reason)
    : Exception($"invalid glob \"{pattern}\": {reason}");
