using System.Net.Security;
using Weir.Node.OperatingSystem.Http;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>The certificates of a listener. Files that change are read again at the next handshake.</summary>
/// <exception cref="ComponentException">Thrown by the constructor if the certificate cannot be used.</exception>
internal sealed class ListenerTls(IComponentHost host, TlsOptions options)
{
    private readonly Lock _gate = new();
    private readonly WatchedFiles _files = TlsMaterial.Watch(options);
    private TlsMaterial _material = new(options);

    public SslServerAuthenticationOptions GetOptions()
    {
        lock (_gate)
        {
            try
            {
                if (_files.HaveChanged()) _material = new TlsMaterial(options);
            }
            catch (ComponentException unusable)
            {
                host.Events.Log.Write(LogSeverity.Warn, host.Id,
                    "cannot load the changed tls_config files; keeping the previous certificates",
                    new LogField("reason", unusable.Message));
            }

            return _material.ToServerOptions();
        }
    }
}
