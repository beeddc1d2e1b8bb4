namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Normalizes paths as Alloy does: absolute, and without <c>.</c>, <c>..</c> or repeated slashes.</summary>
/// <remarks>It works on the text alone, like Go's <c>filepath.Abs</c>: a link before <c>..</c> is not
/// followed.</remarks>
internal static class AbsolutePath
{
    /// <param name="path">A relative path is resolved against the working directory.</param>
    public static string Of(string path) =>
        "/" + string.Join('/', NamesOf(path.StartsWith('/') ? path : $"{Environment.CurrentDirectory}/{path}"));

    /// <summary>Splits an absolute path into its segments, resolving <c>.</c> and <c>..</c>.</summary>
    public static List<string> NamesOf(string path)
    {
        var names = new List<string>();
        foreach (var name in path.Split('/'))
        {
            if (name is "" or ".") continue;
            if (name != "..") names.Add(name);
            else if (names.Count > 0) names.RemoveAt(names.Count - 1);
        }

        return names;
    }
}
