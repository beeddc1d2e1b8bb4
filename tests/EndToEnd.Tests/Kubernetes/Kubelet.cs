using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Kubernetes;

/// <summary>The part of a node that gives logs of containers to the API server.</summary>
internal sealed class Kubelet : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly Signals _changed = new();
    private readonly ConcurrentDictionary<string, List<(DateTimeOffset Time, string Line)>> _logs = new();

    private Kubelet()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var signed = new CertificateRequest("CN=kubelet", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        var certificate = X509CertificateLoader.LoadPkcs12(signed.Export(X509ContentType.Pkcs12), null);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate)));
        _application = builder.Build();
        _application.Run(FollowAsync);
    }

    public int Port => new Uri(_application.Urls.First()).Port;

    public static async Task<Kubelet> StartAsync()
    {
        var kubelet = new Kubelet();
        await kubelet._application.StartAsync();
        return kubelet;
    }

    /// <param name="container">Namespace, pod and container, with slashes between.</param>
    public void Write(string container, string line)
    {
        var log = _logs.GetOrAdd(container, _ => []);
        lock (log) log.Add((TimeProvider.System.GetUtcNow(), line));
        _changed.Raise();
    }

    public async ValueTask DisposeAsync()
    {
        using var now = new CancellationTokenSource(TimeSpan.Zero);
        await _application.StopAsync(now.Token);
        await _application.DisposeAsync();
    }

    private async Task FollowAsync(HttpContext context)
    {
        var container = context.Request.Path.Value!["/containerLogs/".Length..];
        var log = _logs.GetOrAdd(container, _ => []);
        var since = context.Request.Query["sinceTime"].ToString() is { Length: > 0 } text
            ? DateTimeOffset.Parse(text, CultureInfo.InvariantCulture) : DateTimeOffset.MinValue;
        for (var next = 0; ;)
        {
            List<(DateTimeOffset Time, string Line)> come;
            lock (log) come = [.. log.Skip(next)];
            next += come.Count;
            foreach (var (time, line) in come.Where(one => one.Time >= since))
            {
                var stamp = time.ToString("yyyy-MM-dd'T'HH:mm:ss.fffffff'00Z'", CultureInfo.InvariantCulture);
                await context.Response.WriteAsync($"{stamp} {line}\n", context.RequestAborted);
            }

            await context.Response.Body.FlushAsync(context.RequestAborted);
            await _changed.UntilAsync(() => log.Count > next ? "" : null, context.RequestAborted);
        }
    }
}
