using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Formatting;

namespace Weir.Node.Tests.Operate.Configuration;

public sealed class BuiltInExportTests
{
    [Theory]
    [InlineData("0.0.0.0", "127.0.0.1", "\t}")]
    [InlineData("[::]", "127.0.0.1", "\t}")]
    [InlineData("127.0.0.2", "127.0.0.2", "\t}")]
    [InlineData("[::1]", "[::1]", "\t}")]
    [InlineData("192.0.2.1", "192.0.2.1", "\t\tbearer_token = sys.env(\"WEIR_TOKEN\")")]
    public void The_file_reaches_the_store_without_the_token_of_one_start(string listener, string host, string next)
    {
        var store = new Uri($"http://{listener}:1/push");

        var text = BuiltInConfiguration.ComposeExport(_ => null, _ => false, store, needsToken: true);
        var shown = RedactedText.Of(new SourceFile(BuiltInConfiguration.Name, text));

        Assert.Contains($"http://{host}:1/push\"\n{next}\n", shown, StringComparison.Ordinal);
    }
}
