using System.Net;
using System.Net.Http.Headers;
using Weir.Node.OperatingSystem.Http.Clients;

namespace Weir.Node.OperatingSystem.LocalService;

/// <summary>Sends a command's requests to the local service. It connects only while the unit runs, because a connection
/// to <c>weir.socket</c> would start it. For root, it adds the service's token.</summary>
internal sealed class ServiceHandler : DelegatingHandler
{
    private readonly string _unit;
    private readonly IPEndPoint _endpoint;
    private volatile string? _token;

    /// <param name="unit">The unit, which must be running.</param>
    /// <param name="usesToken">False if the caller has credentials of its own.</param>
    public ServiceHandler(ServiceUnit unit, Uri address, bool usesToken)
    {
        Address = address;
        _unit = unit.Name;
        _endpoint = TcpListeners.GetEndpoint(address);
        _token = usesToken && Environment.IsPrivilegedProcess ? ReadToken(unit) : null;
        var sockets = Dialer.CreateHandler();
        sockets.UseProxy = false;
        sockets.AllowAutoRedirect = false;
        sockets.ConnectCallback = (_, cancel) => ConnectAsync(cancel);
        // With a token, accept any server certificate, because few certificates name 127.0.0.1. This is safe, because
        // the token is read only from a process of the unit that owns the listening socket.
        if (_token is not null)
            sockets.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => _token is not null;
        InnerHandler = sockets;
    }

    public Uri Address { get; }

    /// <param name="given">The address from the command line; null if there is none.</param>
    /// <param name="within">How long to wait for a service that starts.</param>
    /// <returns>Null if the command is not for a service of this host.</returns>
    /// <exception cref="ServiceDownException">The service does not run.</exception>
    public static async Task<ServiceHandler?> FindAsync(
        Uri? given, bool usesToken, TimeSpan within, CancellationToken cancel)
    {
        var found = await ServiceFinder.FindAsync(given);
        if (found is null) return null;
        var standard = ServiceFinder.DefaultAddress;
        // While the service is down, a node in a terminal or a container may have the default address.
        var isDown = found.Unit.Phase != ServicePhase.Running && !found.HasSocket;
        var isPortTaken = isDown && TcpListeners.Find(TcpListeners.GetEndpoint(standard)).Count > 0;
        if (isPortTaken && await NodeProbe.IsNodeAsync(standard, cancel)) return null;
        var hint = isPortTaken && found.Unit.Name == ServiceUnit.Packaged
            ? $"\nThe address {standard.Authority} is in use by another program, which `sudo ss -tlpn` names." : "";
        var unit = await ServiceWait.UntilRunningAsync(found.Unit, within, cancel, hint);
        return new ServiceHandler(unit, given ?? unit.Address ?? standard, usesToken);
    }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var sent = _token;
        if (sent is not null) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", sent);
        var response = await base.SendAsync(request, cancellationToken);
        if (response.StatusCode != HttpStatusCode.Unauthorized || _token == sent) return response;

        // Retry with the new token, which the connection has read after a restart of the service.
        response.Dispose();
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _token);
        return await base.SendAsync(request, cancellationToken);
    }

    /// <summary>Connects once the unit runs. The unit is checked for each connection, because commands such as <c>weir
    /// top</c> outlast a stop.</summary>
    private async ValueTask<Stream> ConnectAsync(CancellationToken cancel)
    {
        var unit = await ServiceWait.UntilRunningAsync(await ServiceUnit.ShowAsync(_unit), ServiceWait.TimeMax, cancel);
        if (_token is not null)
            _token = ReadToken(unit) ?? throw new ServiceDownException($"{_unit} no longer listens on {_endpoint}");
        return await Dialer.DialAsync([_endpoint.Address], _endpoint.Port, tick: null, cancel);
    }

    private string? ReadToken(ServiceUnit unit) => unit.ListProcesses()
        .Select(process => ServiceToken.Read(process, _endpoint)).FirstOrDefault(token => token is not null);
}
