using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.OperatingSystem.Terminal;

public sealed class ProblemTextTests : CommandTrial
{
    [Theory]
    [InlineData(80, "  → wait (a; b)\n  → run `c; d`\n")]
    [InlineData(null, "  → wait (a; b); run `c; d`\n")]
    public void A_terminal_gets_a_remedy_in_steps_and_a_pipe_in_one_line(int? width, string expected)
    {
        var steps = RemedySyntax.ListSteps("wait (a; b); run `c; d`");

        ProblemText.PrintRemedy(steps, new Screen(Output, width, HasColour: false));

        Assert.Equal(expected, Output.ToString());
    }
}
