# Fits five nodes on one small machine.
antiAffinity: none
minReadySeconds: 1
javaOptions: -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1
resources:
  requests: {cpu: 250m, memory: 256Mi}
