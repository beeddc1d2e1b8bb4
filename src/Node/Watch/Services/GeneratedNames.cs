using System.Text.RegularExpressions;

namespace Weir.Node.Watch.Services;

/// <summary>Recognizes the container names that Docker, Podman and <c>docker compose run</c> generate.</summary>
internal static partial class GeneratedNames
{
    /// <summary>The adjectives in generated names. The engines do not mark such names, so only the adjective
    /// distinguishes them from a name like <c>nightly_backup</c>.</summary>
    private const string Adjectives =
        " admiring adoring affectionate agitated amazing angry awesome beautiful blissful bold boring brave busy"
        + " charming clever compassionate competent condescending confident cool cranky crazy dazzling determined"
        + " distracted dreamy eager ecstatic elastic elated elegant eloquent epic exciting fervent festive flamboyant"
        + " focused friendly frosty funny gallant gifted goofy gracious great happy hardcore heuristic hopeful hungry"
        + " infallible inspiring intelligent interesting jolly jovial keen kind laughing loving lucid magical modest"
        + " musing mystifying naughty nervous nice nifty nostalgic objective optimistic peaceful pedantic pensive"
        + " practical priceless quirky quizzical recursing relaxed reverent romantic sad serene sharp silly sleepy"
        + " stoic strange stupefied suspicious sweet tender thirsty trusting unruffled upbeat vibrant vigilant vigorous"
        + " wizardly wonderful xenodochial youthful zealous zen ";

    public static bool IsGenerated(string name)
    {
        var words = TwoWords().Match(name);
        return words.Success ? Adjectives.Contains($" {words.Groups[1].Value} ", StringComparison.Ordinal)
            : ComposeRun().IsMatch(name);
    }

    [GeneratedRegex("^/?([a-z]+)_[a-z]+[0-9]?$")]
    private static partial Regex TwoWords();

    [GeneratedRegex("[-_]run[-_][0-9a-f]{12}$")]
    private static partial Regex ComposeRun();
}
