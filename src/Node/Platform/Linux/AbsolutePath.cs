namespace Weir.Node.Platform.Linux;

/// <summary>Paths as Alloy names files: from the root, without <c>.</c>, <c>..</c> and doubled slashes.</summary>
/// <remarks>By the text alone, as Go's <c>filepath.Abs</c>: a link before <c>..</c> is not followed.</remarks>
internal static class AbsolutePath
{
    /// <param name="path">One without a leading slash is taken from the working directory.</param>
    public static string Of(string path) =>
        "/" + string.Join('/', NamesOf(path.StartsWith('/') ? path : $"{Environment.CurrentDirectory}/{path}"));

    /// <summary>The names between the slashes of a path from the root.</summary>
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
