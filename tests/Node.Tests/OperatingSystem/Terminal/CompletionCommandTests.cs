using System.CommandLine;
using System.Diagnostics;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Tests.OperatingSystem.Terminal;

/// <summary>What the shell offers, asked of a real bash.</summary>
public sealed class CompletionCommandTests : CommandTrial
{
    private readonly RootCommand _root = new("Weir.")
    {
        CompletionCommand.Create(),
        ManualCommand.Create(),
        new Command("logs", "Search."),
        new Command("lanes", "What waits.")
        {
            new Command("pause", "Send nothing."),
            new Command("resume", "Send again."),
            new Option<string>("--address"),
        },
    };

    [Theory]
    [InlineData("completion logs lanes --help --version", "weir", "")]
    [InlineData("lanes", "weir", "la")]
    [InlineData("pause", "weir", "lanes", "pa")]
    [InlineData("pause resume --address", "weir", "lanes", "")]
    [InlineData("--address", "weir", "lanes", "--ad")]
    [InlineData("", "weir", "lanes", "pause", "x")]
    [InlineData("service=mailer", "weir", "logs", "ma")]
    [InlineData("api mailer", "weir", "logs", "service", "=")]
    [InlineData("api", "weir", "logs", "service", "=", "a")]
    [InlineData("", "weir", "logs", "--node", "ma")]
    public async Task Bash_offers_the_commands_and_options_that_fit(string expected, params string[] words)
    {
        await InvokeAsync(_root, "completion", "bash");
        // The function stands in for the node.
        var script = Write("weir.bash", $"{Output}\ntimeout() {{ printf '%s\\n' api mailer 'ma $HOME'; }}");

        using var bash = Process.Start(new ProcessStartInfo("bash",
        [
            "-c", "source \"$0\"; COMP_WORDS=(\"$@\"); COMP_CWORD=$(($# - 1)); _weir; echo \"${COMPREPLY[*]}\"",
            script, .. words,
        ]) { RedirectStandardOutput = true })!;

        Assert.Equal(expected, (await bash.StandardOutput.ReadToEndAsync()).TrimEnd('\n'));
    }

    [Theory]
    [InlineData("fish", "complete -c weir -n '__fish_seen_subcommand_from lanes' -a pause -d 'Send nothing.'")]
    [InlineData("zsh", "#compdef weir")]
    public async Task Other_shells_have_scripts_of_their_own(string shell, string line)
    {
        await InvokeAsync(_root, "completion", shell);

        Assert.Contains(line, Output.ToString().Split('\n'));
    }

    [Fact]
    public async Task The_manual_page_names_every_command_with_its_options()
    {
        await InvokeAsync(_root, "manual");

        Assert.Contains(".SS \"weir lanes pause\"\nSend nothing.\n", Output.ToString(), StringComparison.Ordinal);
        Assert.Contains(".TP\n.B \\-\\-address\n", Output.ToString(), StringComparison.Ordinal);
    }
}
