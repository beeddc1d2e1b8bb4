using Weir.Node.Checking.Doctor;
using Weir.Node.Configuration;

namespace Weir.Node.Tests.Checking.Doctor;

public sealed class BuiltInExportTests
{
    [Theory]
    [InlineData("0.0.0.0", "127.0.0.1", "\t}")]
    [InlineData("[::]", "127.0.0.1", "\t}")]
    [InlineData("[::1]", "[::1]", "\t}")]
    [InlineData("192.0.2.1", "192.0.2.1", "\t\tbearer_token = sys.env(\"WEIR_TOKEN\")")]
    public void The_file_reaches_the_store_without_the_token_of_one_start(string listener, string host, string next)
    {
        var text = BuiltInConfiguration.Compose(_ => null, _ => false, $"http://{listener}:1/push", "own");

        Assert.Contains($"http://{host}:1/push\"\n{next}\n", BuiltInExport.ToFile(text), StringComparison.Ordinal);
    }
}
