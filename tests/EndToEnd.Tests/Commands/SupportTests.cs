using System.Formats.Tar;
using System.IO.Compression;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>What <c>weir support</c> packs goes to strangers.</summary>
public sealed class SupportTests : SinkTrial
{
    private const string Secret = "TOPSECRET";

    [Fact]
    public async Task The_bundle_has_everything_but_secrets()
    {
        var lines = Path.Combine(Folder, "a.log");
        await File.WriteAllTextAsync(lines, $"a user's line with {Secret}-0\n");
        var token = Path.Combine(Folder, "token");
        await File.WriteAllTextAsync(token, $"{Secret}-1-of-the-node\n");
        var password = Path.Combine(Folder, "password");
        await File.WriteAllTextAsync(password, $"{Secret}-2");
        var path = Configure(Configuration(lines, password));
        await using var weir = WeirProcess.Start(
            path, Data, [new("LOKI_PASSWORD", $"{Secret}-3")], "--server.http.token-file", token,
            "--cluster.broker", $"amqp://user:{Secret}-4@127.0.0.1:9/");
        var address = (await weir.AddressAsync()).Authority;
        await weir.SaidAsync($"{Secret}-0"); // loki.echo prints it, as it was asked to
        string[] ask = ["--addr", address, "--token-file", token];
        await File.AppendAllTextAsync(path, $"loki.write \"broken\" {{ endpoint {{ password = \"{Secret}-5\" }} }}\n");
        var reload = await WeirCommand.RunAsync(["reload", .. ask]);

        var bundle = Path.Combine(Folder, "bundle.tar.gz");
        var (code, output, errors) = await WeirCommand.RunAsync(["support", "-o", bundle, .. ask]);
        var again = await WeirCommand.RunAsync(["support", "-o", bundle, .. ask]);

        Assert.Equal((1, 0, "", 1), (reload.ExitCode, code, errors, again.ExitCode));
        Assert.StartsWith($"{bundle} contains versions.txt, overview.json, ", output, StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(bundle));
        var files = await ReadAsync(bundle);
        Assert.Contains("loki.write.default", files["components.json"], StringComparison.Ordinal);
        Assert.Contains("config.load_failed", files["overview.json"], StringComparison.Ordinal);
        Assert.Contains("msg=listening", files["log.txt"], StringComparison.Ordinal);
        Assert.Contains("weir_build_info", files["metrics.txt"], StringComparison.Ordinal);
        Assert.All(files, file => Assert.DoesNotContain(Secret, file.Value, StringComparison.Ordinal));
        Assert.DoesNotContain(Secret, reload.Errors, StringComparison.Ordinal);
    }

    private static string Configuration(string lines, string password) => $$"""
        loki.source.file "a" {
        	targets    = [{__path__ = "{{lines}}"}]
        	forward_to = [loki.write.default.receiver, loki.echo.e.receiver]
        }

        loki.echo "e" { }

        loki.write "default" {
        	endpoint {
        		url       = "http://user:{{Secret}}-6@127.0.0.1:9/loki/api/v1/push?token={{Secret}}-7"
        		headers   = {"X-Api-Key" = "{{Secret}}-8"}
        		proxy_url = "http://proxy:{{Secret}}-9@127.0.0.1:9"
        	}

        	endpoint {
        		name = "second"
        		url  = "http://127.0.0.1:9/loki/api/v1/push"

        		basic_auth {
        			username = "user"
        			password = sys.env("LOKI_PASSWORD")
        		}
        	}

        	endpoint {
        		name         = "third"
        		url          = "http://127.0.0.1:9/loki/api/v1/push"
        		bearer_token = "{{Secret}}-10"
        	}

        	endpoint {
        		name = "fourth"
        		url  = "http://127.0.0.1:9/loki/api/v1/push"

        		basic_auth {
        			username      = "user"
        			password_file = "{{password}}"
        		}
        	}
        }

        """;

    private static async Task<Dictionary<string, string>> ReadAsync(string bundle)
    {
        var files = new Dictionary<string, string>(StringComparer.Ordinal);
        await using var file = File.OpenRead(bundle);
        await using var unpacked = new GZipStream(file, CompressionMode.Decompress);
        await using var archive = new TarReader(unpacked);
        while (await archive.GetNextEntryAsync() is { } entry)
        {
            using var text = new StreamReader(entry.DataStream!);
            files[Path.GetFileName(entry.Name)] = await text.ReadToEndAsync();
        }

        return files;
    }
}
