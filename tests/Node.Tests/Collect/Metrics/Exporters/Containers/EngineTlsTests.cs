using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Exporters.Containers;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Containers;

public sealed class EngineTlsTests
{
    [Fact]
    public async Task An_engine_behind_TLS_is_verified_and_gets_the_certificate_of_the_client()
    {
        using var server = new SecretVolume("engine");
        using var client = new SecretVolume("cadvisor");
        var chain = new X509Certificate2Collection();
        chain.ImportFromPemFile(server.CertificateFile);
        var clients = new ConcurrentQueue<string?>();
        await using var engine = await LoopbackServer.StartAsync(
            context =>
            {
                clients.Enqueue(context.Connection.ClientCertificate?.Subject);
                context.Response.StatusCode = 503;
                return Task.CompletedTask;
            },
            https =>
            {
                https.ServerCertificate = X509Certificate2.CreateFromPemFile(server.CertificateFile, server.KeyFile);
                https.ServerCertificateChain = chain;
                https.ClientCertificateMode = ClientCertificateMode.RequireCertificate;
                https.AllowAnyClientCertificate();
            });
        var options = ComponentText.Read<ContainerExporterOptions>($$"""
            prometheus.exporter.cadvisor "t" {
              docker_host     = "tcp://localhost:{{engine.Port}}"
              use_docker_tls  = true
              docker_tls_ca   = "{{server.RootFile}}"
              docker_tls_cert = "{{client.CertificateFile}}"
              docker_tls_key  = "{{client.KeyFile}}"
            }
            """);
        Assert.StartsWith("tcp://localhost:", options.DockerHost); // never the engine of this machine
        var host = new RecordingHost("prometheus.exporter.cadvisor.t", new ManualTime());
        var pages = new ExporterPages();
        await using var component = new ContainerExporterComponent(host, pages);
        await component.ApplyAsync((object)options, default);

        await Pages.ReadAsync(pages, host.Id);

        Assert.Equal("CN=cadvisor", Assert.Single(clients));
    }
}
