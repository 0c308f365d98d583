rollingUpdate: {enabled: true}
join: true
config: {autopilot.enabled: true}
