using System.Text;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Converts globs to regular expressions, for the functions that take globs.</summary>
internal static class OttlGlob
{
    /// <param name="glob"><c>*</c> stands for any text, <c>?</c> for one character, <c>[a-c]</c> for one of a set,
    /// <c>[!a-c]</c> for one that is not in it, <c>{a,b}</c> for one of several texts.</param>
    /// <param name="stopsAtDots">If set, <c>*</c> and <c>?</c> do not match a dot, and only <c>**</c> does.</param>
    /// <returns>A regular expression that must match the whole text. It is invalid if the glob is invalid.</returns>
    public static string ToRegex(string glob, bool stopsAtDots = false)
    {
        var regex = new StringBuilder();
        var depth = 0; // the number of open braces
        for (var at = 0; at < glob.Length; at++)
        {
            switch (glob[at])
            {
                case '*': regex.Append(stopsAtDots && !glob.AsSpan(at).StartsWith("**") ? "[^.]*" : ".*"); break;
                case '?': regex.Append(stopsAtDots ? "[^.]" : "."); break;
                case '{':
                    regex.Append("(?:");
                    depth++;
                    break;
                case ',' when depth > 0: regex.Append('|'); break;
                case '}' when depth > 0:
                    regex.Append(')');
                    depth--;
                    break;
                case '[': at = AppendSet(glob, at, regex); break;
                case '\\' when at + 1 < glob.Length: AppendLetter(glob[++at], regex); break;
                default: AppendLetter(glob[at], regex); break;
            }
        }

        return regex.ToString();
    }

    /// <returns>The offset of the character class's closing bracket, or the length of the glob if there is
    /// none.</returns>
    private static int AppendSet(string glob, int start, StringBuilder regex)
    {
        var end = glob.IndexOf(']', start);
        if (end < 0) end = glob.Length;
        regex.Append('[');
        for (var at = start + 1; at < end; at++)
        {
            if (glob[at] == '!' && at == start + 1) regex.Append('^');
            else if (glob[at] == '-') regex.Append('-');
            else AppendLetter(glob[at], regex);
        }

        if (end < glob.Length) regex.Append(']');
        return end;
    }

    private static void AppendLetter(char letter, StringBuilder regex)
    {
        if (char.IsAscii(letter) && !char.IsLetterOrDigit(letter)) regex.Append('\\');
        regex.Append(letter);
    }
}
