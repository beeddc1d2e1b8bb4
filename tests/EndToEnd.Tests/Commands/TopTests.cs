using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary><c>weir top</c> in a real terminal.</summary>
[Needs(Need.Tmux)]
public sealed class TopTests : SinkTrial
{
    [Theory]
    [InlineData("q")]
    [InlineData("C-c")]
    [Trait("Kind", "Wording")]
    public async Task It_names_what_is_wrong_follows_the_window_and_gives_the_terminal_back(string quit)
    {
        await using var weir = Start(Configure("""
            loki.source.file "dir" {
            	targets    = [{__path__ = "/etc"}]
            	forward_to = [loki.write.default.receiver]
            }

            loki.write "default" {
            	endpoint {
            		url = "http://127.0.0.1:9/loki/api/v1/push"
            	}
            }
            """));
        var address = (await weir.AddressAsync()).Authority;
        using var terminal = new Terminal(Folder, width: 80, height: 24);
        await terminal.SeenAsync("ready$");
        terminal.Type("stty -g > before; echo kept");
        await terminal.SeenAsync("\nkept");

        terminal.Type($"{WeirProcess.Binary} top --addr {address}");
        await terminal.SeenAsync("1 file cannot be read");
        var flow = await terminal.SeenAsync("select the files in it with a glob");
        terminal.Press("2");
        await terminal.SeenAsync("[2 Lanes]");
        terminal.Press("?");
        await terminal.SeenAsync("sort by the next column");
        terminal.Press("Escape");
        terminal.Resize(width: 50, height: 12);
        var small = await terminal.SeenAsync("\n? help  / filter  s sort …detail  tab view  q quit");
        terminal.Press(quit);
        await terminal.SeenAsync("kept");
        await terminal.PromptedAsync();
        // What is typed has the quotes, what is printed has not.
        terminal.Type("stty -g > after; cmp before after && echo the 'same'");
        await terminal.SeenAsync("the same");

        Assert.DoesNotContain("ready$", flow, StringComparison.Ordinal);
        Assert.Equal(12, small.TrimEnd('\n').Split('\n').Length);
    }
}
