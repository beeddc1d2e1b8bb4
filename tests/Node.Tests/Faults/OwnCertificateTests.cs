using System.Diagnostics;
using Weir.Node.Watch.Alerting;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

public sealed class OwnCertificateTests : FaultTrial
{
    private const string Code = "component.certificate_expiring";
    private const string Files = "cert_file = 'FOLDER/own.crt'\n key_file = 'FOLDER/own.key'\n";
    private const string Yaml = "tls_config: {cert_file: FOLDER/own.crt, key_file: FOLDER/own.key}";
    private const string Endpoint = "loki.write 'w' {\n endpoint {\n url = 'https://127.0.0.1:1/push'\n";
    private const string Client = Endpoint + "tls_config {\n" + Files + "}\n}\n}\n";

    private bool HasNote => Faults.Any(fault => fault.Code == Code);

    [Theory]
    [InlineData(Client)]
    [InlineData(Endpoint + "tenants_file = 'FOLDER/tenants.yaml'\n}\n}")]
    [InlineData("http {\n tls {\n" + Files + "}\n}")]
    [InlineData("prometheus.exporter.blackbox 'b' { config = '{modules: {m: {prober: tcp, tcp: {" + Yaml + "}}}}' }")]
    [Provokes("component.certificate_expiring")]
    public async Task A_note_names_an_expiring_certificate_until_it_is_renewed(string configuration)
    {
        Issue(fromDay: -80, untilDay: 10);
        File.WriteAllText($"{Folder.FullName}/tenants.yaml", Expand($"- {{id: shop, {Yaml}}}"));
        Step = TimeSpan.FromSeconds(20);
        await StartAsync(Expand(configuration));

        await UntilAsync("the note", async () => await AskAsync("status") == 0 && $"{Output}".Contains(Code));
        Assert.Matches(@"own\.crt.* \d{4}-\d\d-\d\d ", $"{Output}");
        await ExpectHealthyAsync();

        Issue(fromDay: -1, untilDay: 89);
        await UntilAsync("the end of the note", () => !HasNote);
    }

    [Theory]
    [InlineData(-1, 5, "", false)]
    [InlineData(-5, 1, "", true)]
    [InlineData(-90, -1, "", true)]
    [InlineData(-300, 20, "", false)]
    [InlineData(-300, 20, "alerting {\n host_checks { certificate_days = 30 }\n}", true)]
    [InlineData(-90, -1, "alerting {\n host_checks { certificate_days = 0 }\n}", false)]
    public async Task The_note_follows_the_rule_of_probed_certificates(int from, int until, string more, bool isDue)
    {
        Issue(from, until);

        await StartAsync(Expand(Client + more));

        var certificates = new OwnCertificates(Time);
        certificates.AddNotes(Running.Graph.Components);
        await certificates.Pass;
        var faults = certificates.AddNotes(Running.Graph.Components).SelectMany(component => component.Health.Faults);
        Assert.Equal(isDue, faults.Any(fault => fault.Code == Code));
    }

    [Fact]
    public async Task A_file_that_hangs_does_not_delay_the_status()
    {
        var path = $"{Folder.FullName}/own.crt";
        using (var mkfifo = Process.Start("mkfifo", [path])) await mkfifo.WaitForExitAsync();
        // Reads wait until this writer is closed.
        await using var writer = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);

        await StartAsync(Expand(Client)).WaitAsync(Signals.Patience);

        await ExpectHealthyAsync().WaitAsync(Signals.Patience);
        File.Delete(path);
    }

    private string Expand(string text) => text.Replace('\'', '"').Replace("FOLDER", Folder.FullName);

    private void Issue(int fromDay, int untilDay) =>
        new CompanyCertificates(Folder.FullName).Issue("own", "own", new() { FromDay = fromDay, UntilDay = untilDay });
}
