join: true
config: {autopilot.enabled: true}
