using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Playwright;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>A real nginx or Caddy in front of a node. It takes a configuration as the manual prints it, and changes
/// only names, ports and paths.</summary>
internal sealed class ReverseProxy : IAsyncDisposable
{
    public const string Name = "weir.example.test", Credentials = "ana:secret", GuidePage = "share-the-web-ui.md";

    private static readonly string[] NginxBuffers = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-proxy-").FullName;
    private Process? _process;

    public int Port { get; } = LoopbackPort.Pick();

    public string Authority => $"{Name}:{Port}";

    public Task StartNginxAsync(string site, int nodePort)
    {
        var buffers = string.Concat(NginxBuffers.Select(kind => $"{kind}_temp_path {_folder}/{kind};"));
        File.WriteAllText($"{_folder}/weir.htpasswd", "ana:{PLAIN}secret\n");
        return StartAsync(
            $"daemon off; master_process off; pid {_folder}/pid; events {{ }} http {{ access_log off; {buffers}\n"
            + $"{site}\n}}", nodePort, "/usr/sbin/nginx", "-e", $"{_folder}/log", "-c");
    }

    public async Task StartCaddyAsync(string site, int nodePort)
    {
        var hash = await WeirCommand.RunProgramAsync("caddy", "hash-password", "--plaintext", "secret");
        var text = new StringBuilder(site).Replace("HASH", hash.Output.Trim())
            .Replace(".com {", $".com:{Port} {{\nbind 127.0.0.1\ntls /etc/ssl/weir.crt /etc/ssl/weir.key");
        await StartAsync(
            $"{{\nadmin off\nauto_https off\nlog {{\noutput file {_folder}/log\n}}\n}}\n{text}", nodePort, "caddy",
            "run", "--adapter", "caddyfile", "--config");
    }

    /// <summary>Opens a page of another origin in the signed-in browser, which tries to read and to post.</summary>
    /// <param name="root">The web UI's address.</param>
    public static async Task AssertOtherOriginsAreRefusedAsync(IBrowserContext browser, string root)
    {
        await using var other = new ReverseProxy();
        var scheme = new Uri(root).Scheme;
        await other.StartNginxAsync($$"""
            server {
                listen 443 {{(scheme == "https" ? "ssl" : "")}};
                ssl_certificate /etc/ssl/weir.crt; ssl_certificate_key /etc/ssl/weir.key;
                default_type text/html;
                return 200 '<form method="post" action="{{root}}api/v1/alerts/test"><button>Go</button></form>';
            }
            """, nodePort: 0);
        var page = await browser.NewPageAsync();
        await page.GotoAsync($"{scheme}://{other.Authority}/"); // the same site, so cookies are sent

        Assert.False(await page.EvaluateAsync<bool>(
            "url => fetch(url, { credentials: 'include' }).then(() => true, () => false)", $"{root}api/v1/logs"));
        var posted = await page.RunAndWaitForResponseAsync(() => page.Locator("button").ClickAsync(), "**/alerts/test");
        Assert.Equal(403, posted.Status);
        // The page ends with its context: Chromium can lose a request to close that comes during a navigation.
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private async Task StartAsync(string configuration, int nodePort, string program, params string[] arguments)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        var request = new CertificateRequest($"CN={Name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(Name);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        await File.WriteAllTextAsync($"{_folder}/weir.crt", certificate.ExportCertificatePem());
        await File.WriteAllTextAsync($"{_folder}/weir.key", key.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync($"{_folder}/config", new StringBuilder(configuration)
            .Replace(":12345", $":{nodePort}").Replace("listen 443", $"listen 127.0.0.1:{Port}")
            .Replace("weir.example.com", Name).Replace("/etc/ssl", _folder)
            .Replace("/etc/nginx/weir", $"{_folder}/weir").ToString());
        _process = Process.Start(new ProcessStartInfo(program, [.. arguments, $"{_folder}/config"])
        {
            RedirectStandardError = true, Environment = { ["XDG_DATA_HOME"] = _folder, ["XDG_CONFIG_HOME"] = _folder },
        })!;
        var errors = _process.StandardError.ReadToEndAsync();
        await Eventually.SeeAsync(
            $"the listener of {program}",
            () => Task.FromResult(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()),
            listeners => _process.HasExited || listeners.Any(one => one.Port == Port));
        if (_process.HasExited) Assert.Fail(await errors);
    }
}
