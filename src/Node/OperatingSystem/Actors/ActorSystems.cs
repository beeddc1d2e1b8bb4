using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Actor.Setup;
using Akka.Configuration;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.OperatingSystem.Actors;

/// <summary>Creates actor systems with Weir's common settings: they write to Weir's log, do not wake up while idle, and
/// leave signals and process exit to the node.</summary>
internal static class ActorSystems
{
    // Akka's dead letters (undeliverable actor messages) are not logged: Akka would print the message, which may hold
    // log lines or credentials.
    private static readonly string Common = $$"""
        akka {
          loggers = ["{{NameOf<ActorLog>()}}"]
          stdout-logger-class = "{{NameOf<ActorLog>()}}"
          loglevel = INFO
          stdout-loglevel = INFO
          log-dead-letters = off
          scheduler.implementation = "{{NameOf<TimerScheduler>()}}"
          coordinated-shutdown.run-by-clr-shutdown-hook = off
          coordinated-shutdown.exit-clr = off
        }
        """;

    /// <param name="settings">Settings that take precedence over the common ones.</param>
    /// <param name="setup">Settings that cannot be expressed as text, such as certificates.</param>
    public static ActorSystem Create(
        string name, Config settings, IProcessLog log, TimeProvider time, ActorSystemSetup? setup = null)
    {
        var all = settings.WithFallback(ConfigurationFactory.ParseString(Common));
        // Not ActorSystem.Create: with a setup it also reads app.config, and that fails in a native build.
        var system = ActorLog.WriteTo(log, () => new ActorSystemImpl(name, all, setup ?? ActorSystemSetup.Empty));
        if (system.Scheduler is TimerScheduler scheduler) scheduler.Time = time;
        system.Start();
        return system;
    }

    /// <returns>The assembly-qualified name by which Akka's settings refer to a class.</returns>
    public static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";
}
