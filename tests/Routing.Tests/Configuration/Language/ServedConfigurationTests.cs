using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;

namespace Weir.Routing.Tests.Configuration.Language;

/// <summary>Components that a server gives, beside those of the node's own files.</summary>
public sealed class ServedConfigurationTests
{
    private const string Own = """
        remotecfg { }
        sample.write "own" {
          endpoint { url = "x" }
        }
        """;

    private static Func<string, object?> Serving(string text) =>
        asked => asked == "remotecfg" ? new ServedConfiguration(new SourceFile("served", text)) : null;

    [Fact]
    public void What_a_server_gives_runs_beside_the_rest_which_runs_without_it_too()
    {
        var before = Loading.Good(Own);

        var after = Loading.Good(Serving("""
            declare "writer" {
              sample.write "w" {
                endpoint { url = "y" }
              }
              export "receiver" { value = sample.write.w.receiver }
            }
            writer "a" { }
            sample.process "p" { forward_to = [writer.a.receiver] }
            """), Own);

        Assert.Equal(["sample.write.own"], before.Components.Select(block => block.Id));
        Assert.Empty(before.Awaited);
        Assert.Equal(["remotecfg"], before.ShapedBy);
        Assert.Equal(
            ["remotecfg/writer.a/sample.write.w <- ",
                "remotecfg/sample.process.p <- remotecfg/writer.a/sample.write.w", "sample.write.own <- "],
            Loading.Shape(after));
    }

    [Fact]
    public void Neither_part_sees_the_other_and_the_node_is_configured_by_its_own_files() => Assert.Equal(
    [
        "s:1 component \"sample.write.own\" does not exist",
        "s:2 block \"logging\" configures the node: it is only allowed in the node's local files",
    ], Loading.Errors(Serving("""
        sample.process "p" { forward_to = [sample.write.own.receiver] }
        logging { }
        """), Own));
}
