using System.CommandLine;
using System.Text;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Tests.Reference;

/// <summary>Writes the reference of the command line from the definitions of the commands.</summary>
internal static class CommandPage
{
    /// <summary>An option that so many commands have is explained once.</summary>
    private const int SharingCommandsMin = 4;

    public static string Write()
    {
        var text = new StringBuilder("## Shared options\n\n");
        var paths = CommandTree.Walk(WeirCommand.Create()).Skip(1).ToList();
        var shared = paths.SelectMany(path => path.Options).Select(RowOf).CountBy(row => row)
            .Where(row => row.Value >= SharingCommandsMin).Select(row => row.Key).DistinctBy(row => row.Name).ToList();
        WriteList(text, shared);
        var run = paths.Single(path => path.Text == "run");
        var runOptions = run.Options.Select(RowOf).ToList();
        foreach (var path in paths)
        {
            var arguments = string.Concat(path.Command.Arguments.Select(argument => $" {argument.Name}"));
            var options = path.Options.Select(RowOf).ToList();
            var extendsRun = path != run && runOptions.All(options.Contains);
            if (extendsRun) options.RemoveAll(runOptions.Contains);
            var names = options.Intersect(shared).Select(row => $"`{row.Name.Split('`')[0]}`").ToList();
            text.Append($"## `weir {path.Text}{arguments}`\n\n{path.Description}")
                .Append(extendsRun ? " It accepts all arguments and options of [`weir run`](#weir-run-path)." : "")
                .Append(names.Count == 0 ? "\n\n" : $" Shared options: {string.Join(", ", names)}.\n\n");
            var rows = ArgumentsOf(path.Command);
            if (extendsRun) rows = rows.Except(ArgumentsOf(run.Command));
            WriteList(text, [.. rows, .. options.Except(shared)]);
        }

        return text.ToString().TrimEnd() + "\n";
    }

    private static void WriteList(StringBuilder text, List<(string Name, string? Description)> rows)
    {
        if (rows.Count == 0) return;
        foreach (var (name, description) in rows) text.Append($"- `{name}`: {description}\n");
        text.Append('\n');
    }

    private static IEnumerable<(string Name, string? Description)> ArgumentsOf(Command command) =>
        command.Arguments.Select(argument => (argument.Name, argument.Description));

    private static (string Name, string? Description) RowOf(Option option) =>
        (string.Join("`, `", [option.Name, .. option.Aliases.Order()]), option.Description);
}
