# References that must follow a namePrefix or nameSuffix. A binding whose policy
# does not exist allows everything.
nameReference:
  - kind: ValidatingAdmissionPolicy
    fieldSpecs:
      - {kind: ValidatingAdmissionPolicyBinding, path: spec/policyName}
  - kind: StatefulSet
    fieldSpecs:
      - {kind: Role, path: rules/resourceNames}
  - kind: Deployment
    fieldSpecs:
      - {kind: ScaledObject, path: spec/scaleTargetRef/name}
  - kind: TriggerAuthentication
    fieldSpecs:
      - {kind: ScaledObject, path: spec/triggers/authenticationRef/name}
