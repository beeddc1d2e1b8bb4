using System.Globalization;
using Tmds.DBus.Protocol;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>A connection to the system's message bus (D-Bus), for the calls and signals of one service.</summary>
/// <param name="socket">The bus's socket, such as <c>/run/dbus/system_bus_socket</c>.</param>
/// <param name="service">The service to call, such as <c>org.freedesktop.systemd1</c>.</param>
internal sealed class SystemBus(string socket, string service) : IDisposable
{
    /// <summary>The name and the interface of the bus itself.</summary>
    public const string BusName = "org.freedesktop.DBus";

    public const string AppArmorDenial = "AppArmor denies access to D-Bus, as it does for containers on Ubuntu: run "
        + "Weir on the host, or lift its profile (Compose: `security_opt: [apparmor=unconfined]`)";

    private const string BusPath = "/org/freedesktop/DBus";

    private readonly DBusConnection _connection = new(new Caller($"unix:path={Uri.EscapeDataString(socket)}"));

    /// <exception cref="IOException">The bus is not listening, or rejects this user.</exception>
    public async Task ConnectAsync(CancellationToken cancel)
    {
        try
        {
            await _connection.ConnectAsync().AsTask().WaitAsync(cancel);
            // Send Hello again if it has failed. The D-Bus library discards the error of its own Hello, and a second
            // one reveals it.
            if (string.IsNullOrEmpty(_connection.UniqueName))
                await _connection.CallMethodAsync(Compose(BusName, BusPath, BusName, "Hello", [])).WaitAsync(cancel);
        }
        catch (DBusErrorReplyException refused) when (IsDeniedByAppArmor(refused))
        {
            throw new IOException(AppArmorDenial, refused);
        }
        catch (DBusExceptionBase refused)
        {
            throw new IOException($"{socket}: {refused.Message}", refused);
        }
    }

    /// <summary>Reads a property of an object.</summary>
    /// <param name="owner">The interface that has the property.</param>
    /// <returns>A value without a type if the service returns an error, as for an unknown property.</returns>
    public Task<VariantValue> GetAsync(string path, string owner, string name, CancellationToken cancel) => CallAsync(
        path, "org.freedesktop.DBus.Properties", "Get", [owner, name],
        (answer, _) => answer.GetBodyReader().ReadVariantValue(), cancel);

    /// <summary>Calls a method whose arguments are strings. Many calls can be in progress at once.</summary>
    /// <returns>The default value if the service responds with an error.</returns>
    /// <exception cref="IOException">The connection to the bus was lost, or the response cannot be read.</exception>
    public Task<T?> CallAsync<T>(
        string path, string owner, string method, string[] arguments, MessageValueReader<T> read,
        CancellationToken cancel) => CallAsync(() => Compose(service, path, owner, method, arguments), read, cancel);

    /// <returns>The unique name of the service's connection; null if the service is not on the bus.</returns>
    public Task<string?> FindOwnerAsync(CancellationToken cancel) => CallAsync(
        () => Compose(BusName, BusPath, BusName, "GetNameOwner", [service]),
        (answer, _) => answer.GetBodyReader().ReadString(), cancel);

    /// <summary>Receives the signals that match a rule, until the connection ends.</summary>
    /// <param name="receive">Is called for one signal at a time, in their order across all rules. It must not block.
    /// </param>
    public async Task ListenAsync(MatchRule rule, Action<Message> receive, CancellationToken cancel)
    {
        rule.Type = MessageType.Signal;
        try
        {
            await _connection.AddMatchAsync(rule, Read, static (Notification<bool> _) => { }, false, ObserverFlags.None)
                .AsTask().WaitAsync(cancel);
        }
        catch (DBusExceptionBase failure)
        {
            throw new IOException($"{socket}: {failure.Message}", failure);
        }

        // Handle the signal in the read callback, because a message is valid only while it is being read.
        bool Read(Message signal, object? state)
        {
            receive(signal);
            return true;
        }
    }

    public Task WaitForDisconnectAsync() => _connection.DisconnectedAsync();

    public void Dispose() => _connection.Dispose();

    /// <summary>Whether AppArmor denied a call. dbus-daemon responds with the general error AccessDenied, and only its
    /// text names the cause.</summary>
    private static bool IsDeniedByAppArmor(DBusErrorReplyException reply) =>
        reply.ErrorMessage.Contains("AppArmor", StringComparison.Ordinal);

    private async Task<T?> CallAsync<T>(
        Func<MessageBuffer> compose, MessageValueReader<T> read, CancellationToken cancel)
    {
        try
        {
            return await _connection.CallMethodAsync(compose(), read).WaitAsync(cancel);
        }
        catch (DBusErrorReplyException)
        {
            return default;
        }
        catch (DBusExceptionBase failure)
        {
            throw new IOException($"{socket}: {failure.Message}", failure);
        }
    }

    private MessageBuffer Compose(string destination, string path, string owner, string method, string[] arguments)
    {
        using var writer = _connection.GetMessageWriter();
        writer.WriteMethodCallHeader(
            destination, path, owner, method, arguments.Length > 0 ? new string('s', arguments.Length) : null);
        foreach (var argument in arguments) writer.WriteString(argument);
        return writer.CreateMessage();
    }

    /// <summary>Authenticates with the user id as the host's bus sees it, which differs inside a rootless
    /// container.</summary>
    private sealed class Caller(string address) : DBusConnectionOptions(address)
    {
        private const string UserMap = "/proc/self/uid_map";

        protected override async ValueTask<SetupResult> SetupAsync(CancellationToken cancellationToken)
        {
            var setup = await base.SetupAsync(cancellationToken);
            setup.SupportsFdPassing = false;
            if (!long.TryParse(setup.UserId, CultureInfo.InvariantCulture, out var user) || !File.Exists(UserMap))
                return setup;
            foreach (var line in await File.ReadAllLinesAsync(UserMap, cancellationToken))
            {
                var range = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    .Select(number => long.Parse(number, CultureInfo.InvariantCulture)).ToArray();
                if (range is [var inside, var outside, var count] && user >= inside && user < inside + count)
                    setup.UserId = (outside + user - inside).ToString(CultureInfo.InvariantCulture);
            }

            return setup;
        }
    }
}
