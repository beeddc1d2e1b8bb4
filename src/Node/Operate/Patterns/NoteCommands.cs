using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Operate.Patterns;

/// <summary>The commands that the notes of <c>weir patterns</c> and <c>weir errors</c> suggest.</summary>
internal static class NoteCommands
{
    public static readonly SuggestedCommand LivePatterns = CommandCatalogue.Patterns.With("--live");
    public static readonly SuggestedCommand LiveErrors = CommandCatalogue.Errors.With("--live");

    public static readonly IReadOnlyList<SuggestedCommand> All = [LivePatterns, LiveErrors];
}
