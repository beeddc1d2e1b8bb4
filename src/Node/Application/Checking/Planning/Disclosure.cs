using System.Text.RegularExpressions;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>Masks the output of a candidate configuration, so that a plan reveals no text that the running pipeline
/// drops or redacts. The output is split into tokens at spaces, quotes and separators. A token such as
/// <c>jane@example.com</c> is shown only if each of its words occurs in the already disclosed text of this instance or
/// of its parent.</summary>
internal sealed partial class Disclosure(IEnumerable<string> disclosed, Disclosure? parent = null)
{
    public const string Mask = "***";

    private HashSet<string> Words => field ??=
        disclosed.SelectMany(ListWords).ToHashSet(StringComparer.OrdinalIgnoreCase);

    public string Filter(string text) =>
        Token().Replace(text, token => ListWords(token.Value).All(IsDisclosed) ? token.Value : Mask);

    private static IEnumerable<string> ListWords(string text) => Word().Matches(text).Select(word => word.Value);

    private bool IsDisclosed(string word) => parent?.IsDisclosed(word) == true || Words.Contains(word);

    [GeneratedRegex("""[^\s"'=,:{}\[\]]+""")]
    private static partial Regex Token();

    [GeneratedRegex(@"[\p{L}\p{N}]+")]
    private static partial Regex Word();
}
