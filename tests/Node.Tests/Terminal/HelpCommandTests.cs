using Weir.Node.Terminal;

namespace Weir.Node.Tests.Terminal;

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

    [Fact]
    public async Task Help_for_a_mistyped_command_names_the_nearest()
    {
        var code = await InvokeAsync(WeirCommand.Create(), "help", "lanes", "puase");

        Assert.Equal(
            (ExitCodes.Misused, "weir: weir has no command lanes puase: did you mean lanes pause?\n"),
            (code, Errors.ToString()));
    }
}
