using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary><c>weir run https://…</c>: a node whose configuration a server has.</summary>
public sealed class RemoteConfigurationTests : SinkTrial
{
    private readonly List<int> _answers = [];
    private WebApplication _server = null!;
    private string _text = "";

    private string Url => $"{_server.Urls.First()}/nodes/a.alloy";

    [Fact]
    public async Task A_change_is_taken_over_a_mistake_is_not_and_the_last_good_one_survives_its_server()
    {
        await ServeAsync();
        _text = ConfigurationOf("one");
        await File.WriteAllTextAsync(Path.Combine(Folder, "a.log"), "first\n");
        await using (var weir = Run())
        {
            await ArrivedAsync("one", "first");
            _text = ConfigurationOf("two");
            await weir.SaidAsync("configuration reloaded");
            // A tail gets its new labels a moment after the reload: a line of that moment has the former ones.
            var arrived = ArrivedAsync("two", "second");
            do await File.AppendAllTextAsync(Path.Combine(Folder, "a.log"), "second\n");
            while (await Task.WhenAny(arrived, Task.Delay(TimeSpan.FromSeconds(2))) != arrived);
            await arrived;

            _text = "loki.write {";
            await weir.SaidAsync("the new configuration was not loaded");
            await _server.StopAsync();
            await weir.SaidAsync("cannot fetch the configuration: keeping the last good one");
            await weir.KillAsync();
        }

        await using var next = Run();
        await File.AppendAllTextAsync(Path.Combine(Folder, "a.log"), "third\n");
        await ArrivedAsync("two", "third");

        Assert.Contains(StatusCodes.Status304NotModified, _answers);
        Assert.Equal(0, await next.StopAsync());
    }

    [Fact]
    public async Task Another_server_answers_where_the_first_does_not_and_without_any_the_node_does_not_start()
    {
        await ServeAsync();
        _text = ConfigurationOf("one");
        const string away = "http://127.0.0.1:1/a.alloy";
        await File.WriteAllTextAsync(Path.Combine(Folder, "a.log"), "first\n");

        await using var weir = WeirProcess.Start(away, Data, "--config.fallback-url", Url);
        await ArrivedAsync("one", "first");
        await using var alone = WeirProcess.Start(away, Path.Combine(Folder, "other"));
        await alone.ExitedAsync();

        Assert.Contains("cannot fetch the configuration, and there is no cached copy", alone.Log);
    }

    [Fact]
    public async Task A_node_that_trusts_a_key_refuses_what_is_not_signed_with_it_and_says_so()
    {
        await ServeAsync();
        var (secret, trusted) = (Path.Combine(Folder, "key.pem"), Path.Combine(Folder, "public.pem"));
        using (var key = ECDsa.Create(ECCurve.NamedCurves.nistP256))
        {
            await File.WriteAllTextAsync(secret, key.ExportPkcs8PrivateKeyPem());
            await File.WriteAllTextAsync(trusted, key.ExportSubjectPublicKeyInfoPem());
        }

        _text = await SignAsync(ConfigurationOf("one"), secret);
        await File.WriteAllTextAsync(Path.Combine(Folder, "a.log"), "first\n");
        await using var weir = WeirProcess.Start(
            Url, Data, "--config.poll-frequency", "1s", "--config.public-key-file", trusted);
        await ArrivedAsync("one", "first");

        _text = ConfigurationOf("two");
        await weir.ShowsProblemAsync("config.load_failed");
        await weir.SaidAsync("it is not signed");
        // Another file: its line has to be read by the configuration that came last.
        await File.WriteAllTextAsync(Path.Combine(Folder, "b.log"), "second\n");
        _text = await SignAsync(
            ConfigurationOf("three").Replace("/a.log", "/b.log", StringComparison.Ordinal), secret);

        await ArrivedAsync("three", "second");
    }

    public override async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        await base.DisposeAsync();
    }

    private async Task<string> SignAsync(string text, string key)
    {
        var file = Configure(text, "signed.alloy");
        var (code, _, errors) = await WeirCommand.RunAsync("sign-config", file, "--key-file", key);
        Assert.Equal((0, ""), (code, errors));
        return await File.ReadAllTextAsync(file);
    }

    private WeirProcess Run() => WeirProcess.Start(Url, Data, "--config.poll-frequency", "1s");

    private async Task ServeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.Run(async context =>
        {
            var tag = $"\"{_text.GetHashCode(StringComparison.Ordinal)}\"";
            var isKnown = context.Request.Headers.IfNoneMatch == tag;
            context.Response.StatusCode = isKnown ? StatusCodes.Status304NotModified : StatusCodes.Status200OK;
            context.Response.Headers.ETag = tag;
            lock (_answers) _answers.Add(context.Response.StatusCode);
            if (!isKnown) await context.Response.WriteAsync(_text);
        });
        await _server.StartAsync();
    }

    private string ConfigurationOf(string version) => $$"""
        loki.source.file "logs" {
          targets    = [{ __path__ = "{{Folder}}/a.log", version = "{{version}}" }]
          forward_to = [loki.write.sink.receiver]
        }

        loki.write "sink" {
          endpoint {
            url = "{{Sink.PushUrl}}"
          }
        }
        """;

    private Task ArrivedAsync(string version, string line) => Sink.WaitAsync(
        arrivals => arrivals.Any(one => one.Line == line
            && one.Stream.Contains($"version=\"{version}\"", StringComparison.Ordinal)),
        TimeSpan.FromSeconds(30), $"\"{line}\" of version {version}");
}
