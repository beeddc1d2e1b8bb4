using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>A network namespace: a node's own ports, address and firewall. The network of the tests' own machine is
/// left as it is. Needs root.</summary>
internal sealed partial class Machine : IAsyncDisposable
{
    private const int NetworkNamespace = 0x40000000; // CLONE_NEWNET
    private const int Inet = 2; // AF_INET
    private const int StreamClosedOnExec = 1 | 0x80000; // SOCK_STREAM | SOCK_CLOEXEC

    private static int _count;

    private readonly string _name = $"weir-{Environment.ProcessId}-{Interlocked.Increment(ref _count)}";
    private readonly List<Door> _doors = [];
    private int _plugged;

    private Machine()
    {
    }

    public string Address { get; private set; } = "";

    /// <summary>Goes before a command that is to run here. The command keeps the id of the process.</summary>
    public string[] Prefix => ["nsenter", $"--net=/run/netns/{_name}", .. HostsFile is null ? [] : (string[])
        ["unshare", "--mount", "sh", "-ec", "mount --bind \"$0\" /etc/hosts; exec \"$@\"", HostsFile]];

    /// <summary>The file that its commands see as <c>/etc/hosts</c>; null: that of the tests.</summary>
    public string? HostsFile { get; set; }

    /// <summary>One that only connects others.</summary>
    public static async Task<Machine> CreateSwitchAsync()
    {
        var hub = new Machine();
        await ShellAsync($"ip netns add {hub._name}; ip -n {hub._name} link add name switch up type bridge");
        return hub;
    }

    /// <summary>Makes a machine that is connected to this switch.</summary>
    /// <param name="isIPv6Only">It has no IPv4 address besides loopback.</param>
    public async Task<Machine> PlugAsync(bool isIPv6Only = false)
    {
        var number = Interlocked.Increment(ref _plugged);
        var machine = new Machine { Address = isIPv6Only ? $"fd00::{number}" : $"10.0.0.{number}" };
        await ShellAsync($$"""
            ip netns add {{machine._name}}
            ip -n {{_name}} link add name port{{number}} up master switch type veth peer eth0 netns {{machine._name}}
            ip -n {{machine._name}} address add {{machine.Address}}{{(isIPv6Only ? "/64 nodad" : "/24")}} dev eth0
            ip -n {{machine._name}} link set eth0 up
            ip -n {{machine._name}} link set lo up
            """);
        await machine.FirewallAsync(
            "add table ip cuts; add chain ip cuts input { type filter hook input priority 0; }");
        return machine;
    }

    /// <summary>Gives it a second address, as a load balancer before it has.</summary>
    public async Task<string> AddAliasAsync()
    {
        var alias = $"10.0.0.{IPAddress.Parse(Address).GetAddressBytes()[^1] + 100}";
        await ShellAsync($"ip -n {_name} address add {alias}/24 dev eth0");
        return alias;
    }

    /// <summary>From now on no packet from these addresses arrives here. Those to them still leave.</summary>
    public Task DropFromAsync(params IEnumerable<string> addresses) =>
        FirewallAsync($"add rule ip cuts input ip saddr {{ {string.Join(", ", addresses)} }} drop");

    /// <param name="match">Of nftables, for packets that arrive here.</param>
    public Task DropAsync(string match) => FirewallAsync($"add rule ip cuts input {match} drop");

    public Task HealAsync() => FirewallAsync("flush chain ip cuts input");

    /// <summary>Lets the tests reach a port of this machine's loopback, at the same port of theirs.</summary>
    public void LetIn(int port) => _doors.Add(new Door(OpenHere(), port, OpenSocket));

    /// <summary>Lets this machine reach a port of the tests' loopback, at the same port of its own.</summary>
    public void LetOut(int port) => _doors.Add(new Door(OpenSocket(), port, OpenHere));

    public async Task<Stream> ConnectAsync(Machine other, int port)
    {
        var socket = OpenSocket();
        await socket.ConnectAsync(IPAddress.Parse(other.Address), port);
        return new NetworkStream(socket, ownsSocket: true);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var door in _doors) await door.DisposeAsync();
        await ShellAsync($"ip netns delete {_name}");
    }

    /// <summary>Runs a command of the tests' own machine to its end.</summary>
    public static async Task<CommandResult> RunAsync(params string[] command)
    {
        using var process = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        try
        {
            await process.WaitForExitAsync().WaitAsync(Eventually.Patience);
        }
        finally
        {
            process.Kill();
        }

        return new CommandResult(process.ExitCode, await output, await errors);
    }

    private static async Task ShellAsync(string script) => (await RunAsync("sh", "-ec", script)).Expect(0);

    private static Socket OpenHere() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    private async Task FirewallAsync(string commands) => (await RunAsync([.. Prefix, "nft", commands])).Expect(0);

    /// <summary>A socket stays in the namespace of the thread that has made it. That thread ends at once.</summary>
    private Socket OpenSocket()
    {
        using var space = File.OpenHandle($"/run/netns/{_name}");
        var made = -1;
        var thread = new Thread(() =>
        {
            if (Enter((int)space.DangerousGetHandle(), NetworkNamespace) == 0)
                made = MakeSocket(Inet, StreamClosedOnExec, 0);
        });
        thread.Start();
        thread.Join();
        return made >= 0 ? new Socket(new SafeSocketHandle(made, ownsHandle: true))
            : throw new InvalidOperationException($"no socket in {_name}: run the tests as root");
    }

    [LibraryImport("libc", EntryPoint = "setns")]
    private static partial int Enter(int space, int kind);

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial int MakeSocket(int family, int type, int protocol);
}

/// <summary>How a command has ended.</summary>
internal sealed record CommandResult(int ExitCode, string Output, string Errors)
{
    /// <param name="texts">Each is in its output or its errors.</param>
    /// <returns>Its output.</returns>
    public string Expect(int exitCode, params string[] texts)
    {
        Assert.True(
            ExitCode == exitCode && texts.All(text => (Output + Errors).Contains(text, StringComparison.Ordinal)),
            $"expected exit code {exitCode} and \"{string.Join("\", \"", texts)}\", not {ExitCode}:\n{Output}{Errors}");
        return Output.Trim();
    }
}
