using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>The steps of <c>docs/tenants.md</c>, on the example that it describes.</summary>
[Needs(Need.Nginx, Need.Prometheus)]
public sealed class TenantExampleTests(ITestOutputHelper output)
{
    private const int RoundLines = 50;

    private static readonly string[] Teams = ["shop", "payroll", "search"];
    private static readonly string[] Regions = ["eu", "us"];
    private static readonly string[] Routes = ["eu shop", "eu payroll", "us shop", "us search", "us ads"];

    private readonly List<(string Team, string Line)> _written = [];

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task Each_tenant_gets_exactly_its_data_through_a_rotation_a_new_tenant_and_a_killed_writer()
    {
        await using var example = new TenantExample();
        await example.StartAsync();
        Write(example, Teams);
        await AwaitDeliveredAsync(example, Teams);

        await RotatePasswordAsync(example);
        await AddTenantAsync(example);
        string[] all = [.. Teams, "ads"];
        Write(example, all);
        await example.Writers[1].KillAsync();
        Write(example, all);
        await AwaitDeliveredAsync(example, all);

        // The audit is undecided until the killed writer counts as gone.
        await Eventually.SeeAsync(
            "the audit", () => AskAsync(example, "audit", "job=apps"), text => text.Contains("judging by counts"));
        await AwaitTenantsAsync(example, @"^ads .* us +idle .* 0B .*us\.yaml: basic_auth");
        foreach (var host in example.Hosts) await host.StopAsync();
        Assert.All(example.Requests, request => Assert.Equal(request[2][5..], request[3][7..])); // user=, tenant=
        var stored = Directory.GetDirectories(example.Folder, "host-*")
            .SelectMany(folder => Directory.GetFiles(folder, "*", SearchOption.AllDirectories))
            .Where(file => new FileInfo(file).Length > 0).Select(File.ReadAllText);
        Assert.DoesNotContain(
            stored.Concat(example.Hosts.Concat(example.Writers).Select(node => node.Log)),
            text => example.Passwords.Values.Append("-secret").Any(text.Contains));
        output.WriteLine($"{_written.Count} lines, {example.Requests.Length} requests");
    }

    private async Task RotatePasswordAsync(TenantExample example)
    {
        example.Edit("htpasswd", text => text.Replace(example.Passwords["shop"], "new-secret"));
        Write(example, Teams);
        await AwaitTenantsAsync(example, "^shop .* eu +misconfigured .*status 401");
        await AwaitDeliveredAsync(example, ["payroll", "search"]);

        example.Edit("writer/passwords/shop", _ => "new-secret");
        await AwaitDeliveredAsync(example, Teams);
    }

    private async Task AddTenantAsync(TenantExample example)
    {
        Write(example, ["ads"]);
        await AwaitTenantsAsync(example, "^ads .* metrics .*no tenant entry");
        output.WriteLine(await AskAsync(example, "status"));
        Assert.DoesNotContain(example.Requests, request => request.Contains("tenant=ads"));
        Assert.Equal(0, await example.Prometheus.NumberAsync("count({team=\"ads\"})"));

        example.Edit("htpasswd", text => text + "ads:{PLAIN}ads-secret\n");
        foreach (var file in new[] { "writer/us.yaml", "writer/metrics.yaml" })
            example.Edit(file, text => text + "  - {id: ads, basic_auth: {username: ads, password: ads-secret}}\n");
        await AwaitDeliveredAsync(example, ["ads"]);
    }

    private void Write(TenantExample example, string[] teams)
    {
        foreach (var team in teams)
        {
            for (var host = 0; host < example.Hosts.Count; host++)
            {
                string[] lines = [.. Enumerable.Range(_written.Count, RoundLines).Select(i => $"{team} {i}")];
                File.AppendAllLines($"{example.Folder}/logs-{host}/{team}.log", lines);
                _written.AddRange(lines.Select(line => (team, line)));
            }
        }
    }

    private async Task AwaitDeliveredAsync(TenantExample example, string[] teams)
    {
        foreach (var team in teams)
        {
            string[] lines = [.. _written.Where(one => one.Team == team).Select(one => one.Line).Order()];
            await example.Prometheus.UntilAsync(
                $"sum(app_lines_total{{team=\"{team}\"}})", lines.Length, Eventually.Patience,
                () => example.Writers[0].Log + example.Hosts[0].Log);
            foreach (var region in Regions)
            {
                var expected = Routes.Contains($"{region} {team}") ? lines : [];
                Assert.Equal(expected, await Eventually.SeeAsync(
                    $"{team} in {region}", () => example.ReadLinesAsync(region, team),
                    stored => stored.Length >= expected.Length));
            }
        }
    }

    private async Task AwaitTenantsAsync(TenantExample example, string row)
    {
        var table = await Eventually.SeeAsync(
            row, () => AskAsync(example, "tenants"), text => Regex.IsMatch(text, row, RegexOptions.Multiline));
        Assert.All(example.Passwords.Values.Append("-secret"), password => Assert.DoesNotContain(password, table));
        output.WriteLine(table);
    }

    private static async Task<string> AskAsync(TenantExample example, params string[] command)
    {
        var address = await example.Writers[0].AddressAsync();
        var (_, printed, errors) = await WeirCommand.RunAsync([.. command, "--addr", address.Authority]);
        return printed + errors;
    }
}
