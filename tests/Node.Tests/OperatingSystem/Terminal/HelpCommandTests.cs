using System.CommandLine;
using System.Text.RegularExpressions;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Tests.OperatingSystem.Terminal;

public sealed class HelpCommandTests : CommandTrial
{
    [Theory]
    [InlineData("help", "--help")]
    [InlineData("help run", "run --help")]
    [InlineData("help lanes pause", "lanes pause --help")]
    [InlineData("version", "--version")]
    public async Task The_word_prints_what_the_option_prints(string word, string option)
    {
        await InvokeAsync(WeirCommand.Create(), option.Split(' '));
        var expected = Output.ToString();
        Output.GetStringBuilder().Clear();

        var code = await InvokeAsync(WeirCommand.Create(), word.Split(' '));

        Assert.NotEmpty(expected);
        Assert.Equal((0, expected, ""), (code, Output.ToString(), Errors.ToString()));
    }

    [Theory]
    [InlineData("run --help")]
    [InlineData("run --storage.pth=x")]
    [InlineData("run a b")]
    public async Task Run_is_created_alone_and_prints_what_it_prints_among_all_commands(string line)
    {
        var arguments = line.Split(' ');
        var expected = (await InvokeAsync(WeirCommand.Create(), arguments), Output.ToString(), Errors.ToString());
        Output.GetStringBuilder().Clear();
        Errors.GetStringBuilder().Clear();
        var alone = WeirCommand.CreateFor(arguments);

        var code = await InvokeAsync(alone, arguments);

        Assert.Equal("run", Assert.Single(alone.Subcommands).Name);
        Assert.Equal(expected, (code, Output.ToString(), Errors.ToString()));
    }

    [Fact]
    public async Task Help_for_a_mistyped_command_names_the_nearest()
    {
        var code = await InvokeAsync(WeirCommand.Create(), "help", "lanes", "puase");

        Assert.Equal(
            (ExitCodes.Misused, "weir: weir has no command lanes puase: did you mean lanes pause?\n"),
            (code, Errors.ToString()));
    }

    [Fact]
    public async Task Help_lists_every_command_once_in_its_group_even_without_an_entry_in_the_guide()
    {
        var root = WeirCommand.Create();
        root.Add(new Command("novel", "Do something new. Details follow."));

        Assert.Equal(0, await InvokeAsync(root, "--help"));

        var text = Output.ToString();
        Assert.All(root.Subcommands, command =>
            Assert.Equal(command.Hidden ? 0 : 1, Regex.Count(text, $"(?m)^  {command.Name}  ")));
        Assert.Matches(
            @"(?s)Get started:\n  weir run .*\n  weir services .*http://127\.0\.0\.1:12345/.*\nRun a node:", text);
        Assert.Matches(@"\nExplore logs:\n  logs .*\n  tail ", text);
        Assert.Matches(@"\nOther commands:\n(  .*\n)+  novel +Do something new\n", text);
    }

    [Fact]
    public async Task Every_example_parses_and_appears_in_the_help_of_its_command()
    {
        var root = WeirCommand.Create();
        var invoked = "";
        foreach (var path in CommandTree.Walk(root).Where(path => path.Command.Action is not null))
            path.Command.SetAction(_ => { invoked = path.Text; });

        foreach (var example in CommandGuide.Groups.SelectMany(group => group.Examples))
        {
            var words = example.Split('\'').SelectMany((part, index) =>
                index % 2 == 1 ? [part] : part.Split(' ', StringSplitOptions.RemoveEmptyEntries));
            Assert.True(await InvokeAsync(root, [.. words.Skip(1)]) == 0, $"{example}: {Errors}");

            Output.GetStringBuilder().Clear();
            Assert.Equal(0, await InvokeAsync(root, [.. invoked.Split(' '), "--help"]));
            Assert.Matches($@"(?s)Options:.*\nExamples:.*\n  {Regex.Escape(example)}\n", Output.ToString());
        }
    }
}
