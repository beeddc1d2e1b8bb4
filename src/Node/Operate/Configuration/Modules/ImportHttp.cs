using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Configuration.Modules;

/// <summary><c>import.http</c> imports custom components from an HTTP server.</summary>
[Component("import.http", Exports = typeof(ModuleExports))]
public sealed record ImportHttpOptions
{
    [Inline]
    public RemoteOptions Request { get; init; } = new();
}

/// <summary>Polls an HTTP server for a module, and exports it when it has changed.</summary>
public sealed class ImportHttp(IComponentHost host) : RemoteComponent<ImportHttpOptions>(host)
{
    private ImportedModule _module = ImportedModule.None;

    /// <inheritdoc/>
    public override object? Status => Volatile.Read(ref _module).Status;

    /// <inheritdoc/>
    protected override RemoteOptions RequestOf(ImportHttpOptions options) => options.Request;

    /// <inheritdoc/>
    protected override void Take(ImportHttpOptions options, string answer)
    {
        var name = new DisplayUrl(HttpAddress.Parse(options.Request.Url).AbsoluteUri).Brief;
        Volatile.Write(ref _module, _module.Take([new SourceFile(name, answer)], Host));
    }
}
