using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Fleet.RemoteConfig.Server;

/// <summary><c>weir serve-config FOLDER</c>: gives many nodes their configuration.</summary>
internal static class ServeConfigCommand
{
    public static Command Create()
    {
        var flags = new Flags();
        var command = new Command("serve-config", "Serve configurations to a fleet and roll out changes gradually.");
        flags.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            if (!flags.TryRead(parsed, out var settings, out var problem))
            {
                parsed.InvocationConfiguration.Error.WriteLine($"weir: {problem}");
                return Task.FromResult(ExitCodes.Misused);
            }

            var log = new ProcessLog(Console.Error, TimeProvider.System);
            return FleetServerProcess.RunAsync(settings, log, cancel);
        });
        return command;
    }

    private sealed class Flags
    {
        private readonly Argument<string> _folder = new("FOLDER")
        {
            Description = "Folder with HOST.alloy, KEY=VALUE.alloy for nodes with that attribute, and default.alloy "
                + "for all others.",
        };

        private readonly Option<string> _address = new("--server.http.listen-addr")
        {
            Description = "Address to listen on.",
            DefaultValueFactory = _ => "127.0.0.1:12347",
        };

        private readonly Option<string?> _token = new("--server.http.token-file")
        {
            Description = "File with the bearer token for nodes and operators. Default: the token in "
                + $"{AdminToken.Variable}. Required unless the address is loopback, where root, the server's own user "
                + "and administrators need none.",
        };

        private readonly Option<string> _certificate = new("--server.http.tls-cert-file")
        {
            Description = "Certificate for HTTPS, in PEM format.", DefaultValueFactory = _ => "",
        };

        private readonly Option<string> _key = new("--server.http.tls-key-file")
        {
            Description = "Private key of the certificate.", DefaultValueFactory = _ => "",
        };

        private readonly Option<string> _authority = new("--server.http.tls-client-ca-file")
        {
            Description = "Require client certificates from this CA.", DefaultValueFactory = _ => "",
        };

        private readonly Option<string> _storage = new("--storage.path")
        {
            Description = "Folder for the state of rollouts.", DefaultValueFactory = _ => "data-weir-config/",
        };

        private readonly Option<string> _settles = new("--rollout.settle-time")
        {
            Description = "How long a node must stay healthy with a new configuration before the rollout continues.",
            DefaultValueFactory = _ => "1m",
        };

        private readonly Option<int> _together = new("--rollout.nodes")
        {
            Description = "How many nodes try a new configuration at the same time.", DefaultValueFactory = _ => 1,
        };

        private readonly Option<bool> _skip = new("--skip-unsupported")
        {
            Description = "Also serve files with Alloy components that Weir does not support.",
        };

        private readonly ConfigurationArgument.StabilityOption _stability = new();

        public void AddTo(Command command)
        {
            command.Add(_folder);
            foreach (var option in (Option[])
                [_address, _token, _certificate, _key, _authority, _storage, _settles, _together, _skip])
                command.Add(option);
            _stability.AddTo(command);
        }

        public bool TryRead(
            ParseResult parsed, [NotNullWhen(true)] out FleetServerSettings? settings, out string problem)
        {
            settings = null;
            var (address, settles) = (parsed.GetValue(_address)!, parsed.GetValue(_settles)!);
            var (certificate, key) = (parsed.GetValue(_certificate)!, parsed.GetValue(_key)!);
            var isDuration = DurationFlag.TryParse(settles, out var settleTime, out _) && settleTime >= TimeSpan.Zero;
            problem = !ListenEndpoint.TryParse(address, IPAddress.Any, out var endpoint)
                    ? $"{_address.Name} {address} is not an address: use the form 127.0.0.1:12347"
                : !isDuration
                    ? $"{_settles.Name} {settles} is not a duration: use a value such as 1m"
                : parsed.GetValue(_together) < 1 ? $"{_together.Name} must be 1 or more"
                : certificate.Length == 0 != (key.Length == 0)
                    ? $"{_certificate.Name} and {_key.Name} must be set together"
                : "";
            if (problem.Length > 0) return false;
            settings = new FleetServerSettings(
                parsed.GetValue(_folder)!, endpoint, parsed.GetValue(_storage)!, parsed.GetValue(_token),
                certificate.Length == 0 ? null : TlsOf(certificate, key, parsed.GetValue(_authority)!),
                settleTime, parsed.GetValue(_together), _stability.Value(parsed), parsed.GetValue(_skip));
            return true;
        }

        private static HttpTlsOptions TlsOf(string certificate, string key, string authority) => new()
        {
            CertFile = certificate,
            KeyFile = key,
            ClientCaFile = authority,
            ClientAuthType = authority.Length > 0 ? HttpTlsOptions.VerifiedClients : "",
        };
    }
}
