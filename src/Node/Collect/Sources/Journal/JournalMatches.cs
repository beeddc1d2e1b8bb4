namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Parses the <c>matches</c> argument: FIELD=value pairs separated by whitespace.</summary>
internal static class JournalMatches
{
    /// <summary>The longest field name that journald accepts.</summary>
    private const int NameLengthMax = 64;

    /// <returns>An error message, or null if the argument is valid.</returns>
    public static string? ProblemOf(string matches)
    {
        foreach (var match in Split(matches))
        {
            var equals = match.IndexOf('=');
            if (equals < 0) return $"\"{match}\" is not in the form FIELD=value";
            var name = match.AsSpan(0, equals);
            if (name.IsEmpty || name.Length > NameLengthMax || !name.ContainsOnlyFieldCharacters())
                return $"\"{name}\" is not a journal field name: use capital letters, digits and underscores";
        }

        return null;
    }

    public static string[] Split(string matches) =>
        matches.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static bool ContainsOnlyFieldCharacters(this ReadOnlySpan<char> name)
    {
        foreach (var letter in name)
            if (!char.IsAsciiLetterUpper(letter) && !char.IsAsciiDigit(letter) && letter != '_') return false;
        return true;
    }
}
