using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

[Needs(Need.Namespaces)]
public sealed class FormerBrokerStatusTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Kind", "Wording")]
    public Task The_warning_about_RabbitMQ_is_cleared_by_its_printed_remedy() =>
        TrialFleet.TryAsync(output, async fleet =>
    {
        var writer = await fleet.AddWriterAsync();
        var spool = Directory.CreateDirectory(Path.Combine(writer.Storage, "spool"));
        await File.WriteAllTextAsync(Path.Combine(spool.FullName, "epochs"), "");
        await writer.StartAsync("cluster", "create");
        var status = await Eventually.SeeAsync("the warning", () => writer.AskAsync("status", "--check"),
            it => it.ExitCode == 1 && it.Output.Contains("[broker.abandoned]", StringComparison.Ordinal));

        var remedy = status.Output.Split('`').Single(part => part.StartsWith("cd ", StringComparison.Ordinal));
        (await Machine.RunAsync(["sh", "-c", remedy])).Expect(0);

        await Eventually.SeeAsync("no problem", () => writer.AskAsync("status", "--check"), it => it.ExitCode == 0);
    });
}
