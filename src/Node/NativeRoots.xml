<!-- What libraries make by name or by reflection. The compiler of the native build cannot see that, and would leave
     it out. Whole assemblies here would make the program a fifth larger. -->
<linker>
  <assembly fullname="Akka">
    <!-- Named in Akka's settings. -->
    <type fullname="Akka.Actor.LocalActorRefProvider" />
    <type fullname="Akka.Actor.DefaultSupervisorStrategy" />
    <type fullname="Akka.Actor.StoppingSupervisorStrategy" />
    <type fullname="Akka.Dispatch.*Mailbox" />
    <type fullname="Akka.Dispatch.I*Semantics" />
    <type fullname="Akka.Event.ILoggerMessageQueueSemantics" />
    <type fullname="Akka.Event.LoggerMailboxType" />
    <type fullname="Akka.Event.DefaultLogMessageFormatter" />
    <type fullname="Akka.Event.SemanticLogMessageFormatter" />
    <type fullname="Akka.Routing.NoRouter" />
    <!-- Its own actors and extensions. -->
    <type fullname="Akka.Actor.*GuardianActor" />
    <type fullname="Akka.Actor.CoordinatedShutdownExtension" />
    <type fullname="Akka.Event.DeadLetterListener" />
    <type fullname="Akka.Event.EventStreamUnsubscriber" />
    <type fullname="Akka.Event.LoggingBus/UnhandledMessageForwarder" />
    <type fullname="Akka.Pattern.BackoffSupervisor" />
  </assembly>
  <assembly fullname="Akka.Streams">
    <type fullname="Akka.Streams.DefaultMaterializerExt" />
    <type fullname="Akka.Streams.Implementation.StreamRef.SinkRefImpl" preserve="nothing" />
    <type fullname="Akka.Streams.Implementation.StreamRef.SourceRefImpl" preserve="nothing" />
    <type fullname="Akka.Streams.Implementation.StreamRef.IStreamRefsProtocol" />
    <type fullname="Akka.Streams.Implementation.StreamSupervisor" />
    <type fullname="Akka.Streams.Implementation.FlowNames*" />
    <type fullname="Akka.Streams.Implementation.Fusing.ActorGraphInterpreter" />
    <type fullname="Akka.Streams.Implementation.Fusing.MaterializedValueSource`1" />
  </assembly>
  <assembly fullname="weir">
    <type fullname="Weir.Node.OperatingSystem.Actors.*" />
  </assembly>
</linker>
