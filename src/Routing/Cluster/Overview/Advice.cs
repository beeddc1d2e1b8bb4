namespace Weir.Routing.Cluster.Overview;

/// <summary>Texts of nodes and components say first what is wrong, then, behind a semicolon, what to do.</summary>
/// <param name="Remedy">"" where the text has none.</param>
internal readonly record struct Advice(string Cause, string Remedy)
{
    private const string Separator = "; ";

    // What Weir does by itself is no remedy. Nodes of release 0.2 send the last two.
    private static readonly string[] Comforts =
        ["retrying", "nothing is lost", "the other collectors are running", "it is tried again", "all others run"];

    public static Advice Of(string text)
    {
        foreach (var comfort in Comforts)
            text = text.Replace(Separator + comfort, "", StringComparison.Ordinal);
        return text.Split(Separator, 2) is [var cause, var remedy] ? new Advice(cause, remedy) : new Advice(text, "");
    }
}
