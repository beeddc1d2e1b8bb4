using System.Runtime.CompilerServices;
using Weir.Node.OperatingSystem.Http;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>Keeps the certificates of a module between its probes, until one of their files changes. Parsing a
/// system's CA bundle takes 200 ms.</summary>
internal sealed class ModuleTls(TlsOptions options)
{
    private static readonly TlsOptions Defaults = new();

    // The certificate cache of each module's TLS options. The keys are weak, so an entry is collected with its module.
    private static readonly ConditionalWeakTable<TlsOptions, ModuleTls> Modules = [];

    private readonly Lock _gate = new();
    private readonly WatchedFiles _files = TlsMaterial.Watch(options);
    private TlsMaterial? _material;

    /// <exception cref="ComponentException">A certificate cannot be read.</exception>
    public static TlsMaterial Load(TlsOptions? options) =>
        Modules.GetValue(options ?? Defaults, module => new ModuleTls(module)).Load();

    private TlsMaterial Load()
    {
        lock (_gate)
        {
            if (_files.HaveChanged()) _material = null;
            return _material ??= new TlsMaterial(options);
        }
    }
}
