using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>The meaning of a piece of text, which determines its colour.</summary>
internal enum Tone : byte
{
    Plain,
    Heading,
    Good,
    Warning,
    Bad,
}

/// <summary>The output of a command, with its width and colour support.</summary>
/// <param name="Width">The terminal's width in characters. Null if the output is piped, in which case nothing is
/// shortened.</param>
/// <param name="HasColour">Whether colour escape sequences are supported and wanted.</param>
internal sealed record Screen(TextWriter Output, int? Width, bool HasColour)
{
    /// <summary>The escape sequence that clears a terminal and moves the cursor to the top.</summary>
    public const string Clear = "\e[H\e[2J";

    /// <summary>The hint that follows a list which was cut for a terminal.</summary>
    public const string ListAllHint = "add `| cat` to list them all";

    private const int WidthMin = 20, HeightMin = 6;
    private const int DefaultWidth = 80, DefaultHeight = 24;

    /// <summary>A longer run of similar rows is cut to <see cref="RunShown"/> rows on a terminal.</summary>
    private const int RunMax = 10, RunShown = 3;

    /// <summary>If a prefix leaves fewer characters than this for the text, the prefix gets its own line.</summary>
    private const int TextWidthMin = 12;

    /// <summary>The size of the process's terminal.</summary>
    public static (int Width, int Height) TerminalSize => ChooseSize(Console.WindowWidth, Console.WindowHeight);

    /// <summary>If true, no line may exceed the width, as in a full-screen view. If false, a long command stays on one
    /// line, and the terminal wraps it.</summary>
    public bool IsFixedWidth { get; init; }

    /// <summary>The options of the running command that suggested commands need too.</summary>
    public CallerOptions Caller { get; init; } = CallerOptions.None;

    /// <param name="output">It counts as a terminal only if it is the process's standard output, and that is not
    /// redirected.</param>
    public static Screen Of(TextWriter output)
    {
        if (output != Console.Out || Console.IsOutputRedirected) return new Screen(output, null, HasColour: false);
        return new Screen(output, TerminalSize.Width, MayColour(Environment.GetEnvironmentVariable));
    }

    /// <summary>Applies the minimum and default sizes. A terminal without a window, as under <c>docker exec -t</c> in a
    /// script, reports a size of 0.</summary>
    public static (int Width, int Height) ChooseSize(int columns, int rows) => (
        columns > 0 ? Math.Max(columns, WidthMin) : DefaultWidth,
        rows > 0 ? Math.Max(rows, HeightMin) : DefaultHeight);

    /// <summary>Whether colours are allowed. Any non-empty <c>NO_COLOR</c> disables them: see
    /// https://no-color.org.</summary>
    public static bool MayColour(Func<string, string?> environment) =>
        environment("NO_COLOR") is null or "" && environment("TERM") is not (null or "" or "dumb");

    /// <summary>Builds a command for a hint, with the caller's options, so that it works as printed.</summary>
    /// <param name="command">Fixed words, such as <c>weir lanes resume</c>.</param>
    /// <param name="arguments">Values, which are quoted for a shell.</param>
    public SuggestedCommand Suggest(string command, params IEnumerable<string> arguments) =>
        Caller.AddTo(new SuggestedCommand(command).With(arguments));

    /// <summary>Adds the caller's options to the commands in a remedy that a node has sent.</summary>
    public string CompleteRemedy(string remedy, IReadOnlyList<string>? commands) =>
        Caller.AddTo(remedy, commands ?? []);

    /// <returns>How many rows of a run of similar ones to print. A pipe gets all of them.</returns>
    public int CountShown(int rows) => Width is null || rows <= RunMax ? rows : RunShown;

    /// <summary>Cuts a long run of similar messages, such as one for each absent host, out of a list.</summary>
    /// <param name="run">The similar messages, which are a subset of <paramref name="messages"/>.</param>
    public IEnumerable<string> Abridge(IReadOnlyList<string> messages, IReadOnlyList<string> run)
    {
        var omitted = run.Skip(CountShown(run.Count)).ToList();
        if (omitted.Count == 0) return messages;
        var kept = messages.Except(omitted).ToList();
        kept.Insert(kept.IndexOf(run[RunShown - 1]) + 1, $"and {omitted.Count} more nodes: {ListAllHint}");
        return kept;
    }

    public string Paint(string text, Tone tone)
    {
        if (!HasColour || tone == Tone.Plain || text.Length == 0) return text;
        var code = tone switch { Tone.Heading => 1, Tone.Good => 32, Tone.Warning => 33, _ => 31 };
        return $"\e[{code}m{text}\e[0m";
    }

    /// <summary>Writes one line, with control characters escaped.</summary>
    public void WriteLine(string text = "", Tone tone = Tone.Plain) =>
        Output.WriteLine(Paint(Readable.Line(text), tone));

    /// <summary>Writes a text with control characters escaped, wrapped between words to the terminal's width.</summary>
    /// <param name="prefix">Begins the first line. The others are indented by its length.</param>
    public void WriteWrapped(string text, Tone tone = Tone.Plain, string prefix = "")
    {
        if (Width - prefix.Length < TextWidthMin && !string.IsNullOrWhiteSpace(prefix))
        {
            WriteLine(prefix.TrimEnd(), tone);
            prefix = "    ";
        }

        foreach (var line in ProblemText.Wrap(Readable.Line(text), Width - prefix.Length, !IsFixedWidth))
        {
            WriteLine(prefix + line, tone);
            prefix = new string(' ', prefix.Length);
        }
    }
}
