using System.Security.Cryptography;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Routing.Rollouts;
using Weir.Support;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Writers;

[Needs(Need.Namespaces, Need.Chromium)]
public sealed class ConfigInputTests(ITestOutputHelper output)
{
    private const string Secret = "hunter2-is-secret";

    [Fact]
    public Task Bad_input_changes_nothing_and_secrets_stay_hidden() => TrialFleet.TryAsync(output, ApplyAsync);

    private static async Task ApplyAsync(TrialFleet fleet)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var keyFile = Path.Combine(fleet.Folder, "public.pem");
        await File.WriteAllTextAsync(keyFile, key.ExportSubjectPublicKeyInfoPem());
        await fleet.StartAsync(writers: 1, hosts: 1);
        var (writer, unmanaged, web) = (fleet.Writers[0], fleet.Hosts[0], await fleet.AddGuestAsync("web"));
        web.Manage();
        web.HasFile = false;
        web.Flags.AddRange(["--cluster.attribute", "role=web", "--config.public-key-file", keyFile]);
        await web.JoinAsync(fleet.HostToken);
        await writer.SeeHostsAsync("current", 1);
        await writer.SeeCodeAsync("revision.none");
        await RejectAsync(fleet, writer);

        (await fleet.ApplyAsync(SignedText.Sign(fleet.Describe("one"), "//", other)))
            .Expect(1, "revision.not_loaded");
        var token = (await writer.ClusterAsync("token", "--name=ci", "--operator")).Expect(0);
        var text = fleet.Describe("one") + "prometheus.scrape \"app\" {\n  targets = []\n  forward_to = []\n"
            + $"  bearer_token = \"{Secret}\"\n}}\n";
        var folder = fleet.WriteFolder(SignedText.Sign(text, "//", key), "role=web.alloy");
        var applied = await Machine.RunAsync(unmanaged.Asking(token, "config", "apply", folder, "--trial=0s"));
        applied.Expect(0, "1 current, 1 unmanaged", "warning: role=web.alloy:");
        (await writer.AskAsync("config", "apply", folder)).Expect(0, "already applied");
        (await writer.AskAsync("config", "apply", fleet.WriteFolder("// nothing", "role=db.alloy")))
            .Expect(1, "no file matches the host web");
        var diff = (await writer.AskAsync("config", "history", "2")).Expect(0, "+  bearer_token");
        Assert.DoesNotContain(Secret, diff + applied.Output + applied.Errors + writer.Log + web.Log);

        var slow = fleet.ApplyAsync(SignedText.Sign(fleet.Describe("two"), "//", key), "10m");
        await writer.SeeHostsAsync("trial", 1);
        (await writer.AskAsync("config", "apply", folder)).Expect(1, "rollout 3", "still running");
        (await writer.AskAsync("config", "pause")).Expect(0, "paused by");
        await BrowseAsync(writer);
        (await writer.AskAsync("config", "rollback")).Expect(0, "cancelled");
        (await slow).Expect(1, "rolled back: cancelled");
        fleet.Say((await writer.AskAsync("config", "history")).Expect(0, "(token ci)"));
        await fleet.ExpectVersionAsync("one", web);
        await fleet.ExpectVersionAsync(null, unmanaged);

        await Task.WhenAll(web.StopAsync(), unmanaged.StopAsync());
        (await web.ClusterAsync("leave", "--force")).Expect(0, "join with --cluster.managed");
        Assert.DoesNotContain("--cluster.managed", (await unmanaged.ClusterAsync("leave", "--force")).Expect(0));
    }

    private static async Task RejectAsync(TrialFleet fleet, FleetNode writer)
    {
        foreach (var (folder, error) in new[]
        {
            (Path.Combine(fleet.Folder, "missing"), "does not exist"),
            (fleet.WriteFolder("text", "README"), "has no *.alloy file"),
            (fleet.WriteFolder("\n"), "the file is empty"),
            (fleet.WriteFolder(new string('/', Revision.BytesMax)), "exceeds the limit"),
            (fleet.WriteFolder("loki.write \"default\" { endpoin { } }"), "default.alloy:1:24"),
            (fleet.WriteFolder("loki.write \"other\" { }"), "no writer has the destination loki.write.other"),
            (fleet.WriteFolder(fleet.Describe("one")), "the host web requires a signature"),
        })
            (await writer.AskAsync("config", "apply", folder)).Expect(1, error);

        var reader = (await writer.ClusterAsync("token", "--name=viewer", "--reader")).Expect(0);
        var valid = fleet.WriteFolder("// nothing");
        (await Machine.RunAsync(writer.Asking(reader, "config", "apply", valid))).Expect(1, "read-only");
        (await fleet.Hosts[0].AskAsync("config", "apply", valid)).Expect(1, "not a writer");
        Assert.Empty(await writer.ListAsync("/api/v1/config/history"));
    }

    private static async Task BrowseAsync(FleetNode writer)
    {
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();
        await page.GotoAsync($"http://127.0.0.1:{writer.Port}/#/rollouts");
        var diff = page.GetByRole(AriaRole.Region, new() { Name = "Diff" });

        await Expect(page.GetByRole(AriaRole.Table, new() { Name = "Hosts" })).ToContainTextAsync("On trial");
        await Expect(page.GetByRole(AriaRole.Table, new() { Name = "History" })).ToContainTextAsync("Paused by");
        await Expect(diff).ToContainTextAsync("version = \"two\"");
        await page.GetByRole(AriaRole.Button, new() { Name = "2: apply" }).ClickAsync();
        await Expect(diff).ToContainTextAsync("+  bearer_token");
        Assert.DoesNotContain(Secret, await page.ContentAsync());
    }
}
