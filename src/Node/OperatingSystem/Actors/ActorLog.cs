using Akka.Event;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.OperatingSystem.Actors;

/// <summary>Forwards Akka's log to Weir's own. It replaces Akka's standard output logger, so it also gets the messages
/// logged while a system starts and stops.</summary>
internal sealed class ActorLog : MinimalLogger
{
    private const string Part = "akka";

    // Akka creates the logger from its type name, so its constructor cannot take the log as an argument. That happens
    // on the thread that creates the actor system, so WriteTo passes the log through this field.
    [ThreadStatic]
    private static IProcessLog? _next;

    private readonly IProcessLog _log =
        _next ?? throw new InvalidOperationException($"create the system with {nameof(ActorSystems)}");

    /// <summary>Calls <paramref name="create"/>, and makes the actor system that it creates write to
    /// <paramref name="log"/>.</summary>
    public static T WriteTo<T>(IProcessLog log, Func<T> create)
    {
        _next = log;
        try
        {
            return create();
        }
        finally
        {
            _next = null;
        }
    }

    protected override void Log(object message)
    {
        if (message is not LogEvent said) return;
        // Akka's info messages are about its internals, so they become debug messages. Weir itself logs what operators
        // need.
        var severity = said switch
        {
            Error => LogSeverity.Error,
            Warning => LogSeverity.Warn,
            _ => LogSeverity.Debug,
        };
        if (!_log.IsEnabled(severity)) return;
        var source = new LogField("source", said.LogSource);
        if (said.Cause is not { } cause) _log.Write(severity, Part, TextOf(said), source);
        else _log.Write(severity, Part, TextOf(said), source, new("error", $"{cause.GetType().Name}: {cause.Message}"));
    }

    private static string TextOf(LogEvent said)
    {
        try
        {
            return said.Message?.ToString() ?? "";
        }
        catch (FormatException) when (said.Message is LogMessage unfit)
        {
            return unfit.Format; // log the raw format string, because the logging thread must not fail on a bad format
        }
    }
}
